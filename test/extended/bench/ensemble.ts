/** Runs the demo's fake ensemble in a healthy, idle state until standard input closes. */
import { startStandIn } from '../../demo/stand-in.ts';
import { untilStdinEnds } from '../../support/programs.ts';
import { ENSEMBLE } from './pod.ts';

await startStandIn({ addresses: ENSEMBLE });
process.stdout.write('up\n');
await untilStdinEnds();
process.exit(0);
