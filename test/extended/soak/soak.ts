/**
 * `npm run soak -- [--minutes 60] [--json FILE]` runs one agent under load next to a real ZooKeeper
 * whose peers keep restarting. It uses the image's Node.js, flags and memory limit, and needs root.
 * It exits with 1 if memory or descriptors leak, a probe fails, or the agent exits.
 */

import { copyFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { IMAGE_FLAGS } from '../../support/image-flags.ts';
import { freshNode } from '../bench/fresh-node.ts';
import { CONTAINER_LIMIT_MIB } from '../bench/memory.ts';
import {
  checkMemoryCgroupSupport,
  type MemoryCgroup,
  openMemoryCgroup,
} from '../bench/memory-cgroup.ts';
import { AGENT_PORT } from '../lab/harness/agent.ts';
import { createEnsemble, type Ensemble, startTogether } from '../lab/harness/ensemble.ts';
import { startInFabric } from '../lab/harness/fabric-program.ts';
import type { Member } from '../lab/harness/members.ts';
import { checkRequirements, NEEDS } from '../lab/harness/requirements.ts';
import { waitUntilSettled } from '../lab/harness/scenario.ts';
import { defineZooKeeper } from '../lab/systems/zookeeper/zookeeper.ts';
import { LIVE_HEAP } from '../load/worst-case.ts';
import { type ClientCounts, listSoakFailures, type SoakSample, soakMarkdown } from './record.ts';
import { takeSample } from './sample.ts';

const SAMPLES = 120;
const SHORTEST_INTERVAL_MS = 5_000;
const FAULT_EVERY_MS = 60_000;
const SHORTEST_FAULT_EVERY_MS = 30_000;
const DOWN_MS = 10_000;

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '60' }, json: { type: 'string' } },
});

const obstacle = (await checkRequirements(NEEDS.ensemble)) || checkMemoryCgroupSupport();
if (obstacle) {
  process.stderr.write(`soak: ${String(obstacle)}\n`);
  process.exitCode = 2;
} else {
  process.exitCode = await soak(Number(values.minutes) * 60_000, values.json);
}
process.exit();

async function soak(forMs: number, json: string | undefined): Promise<number> {
  const node = await freshNode(process.execPath);
  // The script is copied because the agent's user may be unable to read the checkout.
  const preload = join(dirname(node.path), 'live-heap.mjs');
  copyFileSync(LIVE_HEAP, preload);
  const cgroup = openMemoryCgroup(CONTAINER_LIMIT_MIB);
  const ensemble = await createEnsemble(defineZooKeeper({ label: 'soak' }), {
    agentArguments: () => ['--ask=srvr,peers'],
    agentRuntime: ({ index }) =>
      index === 0
        ? { node: node.path, nodeArguments: [`--import=${preload}`], within: cgroup.inside }
        : undefined,
  });
  try {
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
    // Results are saved after each sample, in case the run is interrupted.
    const keep = (soFar: Partial<Watched>): void => {
      const figures = { node: process.version, flags: IMAGE_FLAGS, ...soFar };
      if (json !== undefined) writeFileSync(json, `${JSON.stringify(figures, null, 1)}\n`);
    };
    const watched = await watch({ ensemble, cgroup, forMs, keep });
    const { samples, counts, restarts } = watched;
    const faults = listSoakFailures(samples, counts);
    keep(watched);
    printLine(
      `Node.js ${process.version}, \`${IMAGE_FLAGS.join(' ')}\`, a limit of ${CONTAINER_LIMIT_MIB} MiB, ${forMs / 60_000} minutes.`,
    );
    printLine(
      `${counts.probes} probes, the slowest answered in ${counts.slowestProbeMs.toFixed(0)} ms; ${counts.scrapes} scrapes; ${counts.answers} requests of other paths; ${counts.streams} streams; peers killed and restarted ${restarts} times.`,
    );
    printLine(soakMarkdown(samples));
    printLine(
      faults.length === 0 ? 'The soak test passed.' : `The soak test failed: ${faults.join('; ')}.`,
    );
    return faults.length === 0 ? 0 : 1;
  } finally {
    await ensemble.stop();
    await cgroup.close();
    node.remove();
  }
}

interface Watch {
  readonly ensemble: Ensemble;
  readonly cgroup: MemoryCgroup;
  readonly forMs: number;
  /** Called after each sample with the results so far. */
  readonly keep: (soFar: Partial<Watched>) => void;
}

interface Watched {
  readonly samples: readonly SoakSample[];
  readonly counts: ClientCounts;
  /** How often a peer was killed and started again. */
  readonly restarts: number;
}

async function watch({ ensemble, cgroup, forMs, keep }: Watch): Promise<Watched> {
  const [member, ...peers] = ensemble.members;
  const [pid] = cgroup.pids();
  if (member === undefined || pid === undefined) throw new Error('the agent did not start');
  let counts: ClientCounts | null = null;
  const origin = `http://${member.pod.address}:${AGENT_PORT}`;
  const clients = startInFabric(ensemble.fabric, 'extended/soak/clients.ts', [origin], (line) => {
    counts = JSON.parse(line);
  });
  const startMs = performance.now();
  const faults = restartPeers(peers, startMs + forMs);
  const intervalMs = Math.max(SHORTEST_INTERVAL_MS, forMs / SAMPLES);
  const samples: SoakSample[] = [];
  for (let next = startMs; next <= startMs + forMs; next += intervalMs) {
    await sleep(Math.max(0, next - performance.now()));
    samples.push(await takeSample({ member, cgroup, pid, startMs }));
    keep({ samples, ...(counts === null ? {} : { counts }) });
  }
  const restarts = await faults;
  await clients.stop();
  if (counts === null) throw new Error('the load generator printed no request counts');
  return { samples, counts, restarts };
}

/**
 * Kills and restarts each peer's server and sidecar. Only one peer is down at a time, so that the
 * quorum is kept.
 */
async function restartPeers(peers: readonly Member[], untilMs: number): Promise<number> {
  const everyMs = Math.max(
    SHORTEST_FAULT_EVERY_MS,
    Math.min(FAULT_EVERY_MS, (untilMs - performance.now()) / 4),
  );
  let restarts = 0;
  while (performance.now() + everyMs < untilMs) {
    await sleep(everyMs - DOWN_MS);
    const peer = peers[restarts % peers.length];
    if (peer === undefined) break;
    await Promise.all([peer.server.stop('SIGKILL'), peer.agent.stop('SIGKILL')]);
    await sleep(DOWN_MS);
    await Promise.all([peer.server.start(), peer.agent.start()]);
    restarts += 1;
  }
  return restarts;
}

function printLine(text: string): void {
  process.stdout.write(`${text}\n\n`);
}
