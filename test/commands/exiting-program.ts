import { open } from 'node:fs';
import { exitProcess } from '../../src/commands/process.ts';

// Run by ending.test.ts: a thread of the pool waits for the other end of the named pipe, for ever.
const [, , pipe = '', code = ''] = process.argv;
open(pipe, 'r', () => {});
await exitProcess(Number(code));
