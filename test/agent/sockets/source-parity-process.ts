/**
 * Runs two agents, one on /proc and one on netlink, against a stand-in ensemble that loses and
 * regains its leader. Prints both results as a JSON line for each step. It needs its own network
 * namespace.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { reportSchema } from '../../../src/common/model/report-schema.ts';
import { buildAgentArguments } from '../../demo/agent.ts';
import { startStandIn, ZOOKEEPER_PORTS } from '../../demo/stand-in.ts';
import { MEMBERS } from '../../extended/bench/pod.ts';
import { startProgram } from '../../support/programs.ts';
import { type ComparableReport, type Step, toComparableReport } from './source-parity.ts';

const [program = ''] = process.argv.slice(2);
const SOURCES = ['proc', 'netlink'] as const;
const SETTLE_MS = 1_000;

// Without this handler the agents would outlive the process, and the test would wait for their
// output.
process.on('SIGTERM', () => process.exit(0));

const standIn = await startStandIn({ addresses: MEMBERS.map((address) => `::ffff:${address}`) });
const agents = SOURCES.map((source, at) => {
  const port = 4_888 + at;
  const options = { program, addresses: MEMBERS, ports: ZOOKEEPER_PORTS, settleMs: SETTLE_MS };
  const args = buildAgentArguments({ ...options, listen: `127.0.0.1:${port}` });
  startProgram([process.execPath, ...args, `--socket-source=${source}`]);
  return { source, url: `http://127.0.0.1:${port}/api/v1/report` };
});

await waitForStableState('a healthy learner', (answer) => answer.ready);
await standIn.loseLeader();
await waitForStableState(
  'the leader is lost',
  (answer) => answer.role === 'looking' && !answer.ready,
);
await standIn.elect();
await waitForStableState('another leads', (answer) => answer.ready);
await standIn.restore();
await waitForStableState(
  'the lost one is back',
  (answer) => answer.ready && answer.links.length === 3,
);
process.exit(0);

/** Waits until both agents report the expected state for a second, then prints their results. */
async function waitForStableState(
  step: string,
  isWanted: (answer: ComparableReport) => boolean,
): Promise<void> {
  for (let before = ''; ;) {
    const answers = await Promise.all(agents.map(({ url }) => ask(url)));
    const text = JSON.stringify(answers);
    if (text === before && answers.every((one) => one !== null && isWanted(one))) {
      const [proc = null, netlink = null] = answers;
      if (proc === null || netlink === null) continue;
      const stepResult: Step = { step, proc, netlink };
      process.stdout.write(`${JSON.stringify(stepResult)}\n`);
      return;
    }
    before = text;
    await sleep(1_000);
  }
}

async function ask(url: string): Promise<ComparableReport | null> {
  try {
    const response = await fetch(url, { headers: { connection: 'close' } });
    return toComparableReport(reportSchema.parse(await response.json()));
  } catch {
    return null;
  }
}
