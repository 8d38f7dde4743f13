/** `ensemble.ts`: the demo's stand-in, healthy and quiet, until the standard input ends. */
import { startStandIn } from '../demo/stand-in.ts';
import { untilStdinEnds } from '../support/programs.ts';
import { ENSEMBLE } from './pod.ts';

await startStandIn({ addresses: ENSEMBLE });
process.stdout.write('up\n');
await untilStdinEnds();
process.exit(0);
