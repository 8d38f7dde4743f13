// Preload this file to print the CPU time in milliseconds that a program has used until it listens. Another
// process would read that time too late on a busy machine.
const { subscribe } = require('node:diagnostics_channel');
const { writeSync } = require('node:fs');

subscribe('tracing:net.server.listen:asyncEnd', () => {
  const { user, system } = process.cpuUsage();
  writeSync(1, `${(user + system) / 1_000}\n`);
});
