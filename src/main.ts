#!/usr/bin/env node
// Without a command, the program is the sidecar, which serve/serve.ts starts.
// dispatch.ts lists the other commands.
//
// This file imports only types, so that the signal handlers are installed before the slow module
// loading. As PID 1 of a container, the process would lose a signal that arrives without a handler.
import type { SignalHandler } from './process.ts';

const [, , command = 'serve'] = process.argv;
const isSidecar = command === 'serve' || command.startsWith('-');

let handleSignal: SignalHandler = (signal) =>
  process.exit(isSidecar ? 0 : signal === 'SIGINT' ? 130 : 143);
process.on('SIGTERM', () => handleSignal('SIGTERM'));
process.on('SIGINT', () => handleSignal('SIGINT'));

const { runCommandAndExit } = await import('./process.ts');
await runCommandAndExit(isSidecar, (next) => {
  handleSignal = next;
});
