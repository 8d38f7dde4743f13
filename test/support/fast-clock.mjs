// A preload for `node --import`. It runs the program's clock and timers 20 times as fast, so that a test can watch
// many scans. Timers that start after SIGTERM keep their length, because tests measure the shutdown.
const SPEED = 20;
const now = performance.now.bind(performance);
const { setTimeout } = globalThis;
performance.now = () => now() * SPEED;
globalThis.setTimeout = (work, ms = 0, ...args) => setTimeout(work, ms / SPEED, ...args);
process.once('SIGTERM', () => {
  globalThis.setTimeout = setTimeout;
});
