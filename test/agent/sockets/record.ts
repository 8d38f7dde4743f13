/** Records a real socket table through /proc and netlink into the fixture FILE. It needs root. */
import { writeFileSync } from 'node:fs';
import { recordRealSockets } from './recording.ts';

const [recording] = await recordRealSockets(1);
writeFileSync(process.argv[2] ?? '', `${JSON.stringify(recording, null, 1)}\n`);
