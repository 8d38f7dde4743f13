/**
 * A preload script (`node --import`) that forces a garbage collection on SIGUSR2 and prints the
 * live heap size as a JSON line. It is plain JavaScript, so that it needs no additional Node.js
 * flags.
 */
import { writeSync } from 'node:fs';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

process.on('SIGUSR2', () => {
  collect();
  collect();
  const liveHeapBytes = getHeapStatistics().used_heap_size;
  writeSync(1, `${JSON.stringify({ liveHeapBytes })}\n`);
});
