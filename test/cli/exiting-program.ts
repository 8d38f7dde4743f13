import { open } from 'node:fs';
import { exitProcess } from '../../src/process.ts';

// exit.test.ts runs this program, which blocks a pool thread on a named pipe and then exits.
const [, , pipe = '', code = ''] = process.argv;
open(pipe, 'r', () => {});
await exitProcess(Number(code));
