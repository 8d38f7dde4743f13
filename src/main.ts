#!/usr/bin/env node
// This file imports only types, so that the signal handlers are installed before the slow module
// loading. As PID 1 of a container, the process would lose a signal that arrives without a handler.
import type { Heed } from './commands/process.ts';

const [, , word = 'serve'] = process.argv;
const isAgent = word === 'serve' || word.startsWith('-');

let heed: Heed = (signal) => process.exit(isAgent ? 0 : signal === 'SIGINT' ? 130 : 143);
process.on('SIGTERM', () => heed('SIGTERM'));
process.on('SIGINT', () => heed('SIGINT'));

const { program } = await import('./commands/process.ts');
await program(isAgent, (next) => {
  heed = next;
});
