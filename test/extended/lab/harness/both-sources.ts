import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../../../src/common/model/report.ts';
import { AGENT_PORT } from './agent.ts';
import type { Fabric } from './fabric.ts';
import { combineProcesses, type RunningProcess } from './processes.ts';
import type { PodState, Watch } from './watch.ts';

/**
 * With `--both-sources`, each member has one agent that uses netlink and one that reads /proc.
 * Detection times are not asserted in this mode, because it doubles the load.
 */
export const BOTH_SOURCES = process.env['QUORUM_LAB_BOTH_SOURCES'] === 'yes';

/** The port of the agent that reads /proc. */
export const SECOND_PORT = AGENT_PORT + 1;

const BY_NETLINK = ['--socket-source=netlink'];
const BY_PROC = ['--socket-source=proc', `--listen=${SECOND_PORT}`];

/**
 * Starts a member's agent, or both agents. `launch` receives the extra arguments and a name for the
 * log.
 */
export function startAgents(
  launch: (added: readonly string[], name: string) => RunningProcess,
): RunningProcess {
  if (!BOTH_SOURCES) return launch([], 'agent');
  return combineProcesses(launch(BY_NETLINK, 'agent'), launch(BY_PROC, 'agent-by-proc'));
}

/** How long the /proc agent may take to agree. It reads the table only every 5 to 15 s. */
const AGREE_MS = 40_000;
const POLL_MS = 250;
const MIN_CONSECUTIVE_MATCHES = 8;

/** These findings need TCP info, which /proc does not provide. */
const NETLINK_ONLY_FINDINGS = new Set(['silent-peer', 'lossy-link', 'slow-peer', 'mtu-black-hole']);

/** These findings depend on whether a scan happens to see a short-lived connection. */
const TRANSIENT_FINDINGS = new Set(['peer-connecting', 'connection-churn']);

/**
 * Waits until both agents of every member keep reporting the same. Otherwise it fails with the
 * difference.
 */
export async function assertSourcesAgree(
  { states }: Pick<Watch, 'states'>,
  { pods }: Pick<Fabric, 'pods'>,
  at: string,
): Promise<void> {
  if (!BOTH_SOURCES) return;
  const from = Date.now();
  for (let same = 0; same < MIN_CONSECUTIVE_MATCHES;) {
    const differing = states.findIndex((state) => !isSame(state));
    same = differing < 0 ? same + 1 : 0;
    if (differing >= 0 && Date.now() > from + AGREE_MS) {
      const { report, second } = states[differing] ?? {};
      const who = `${at}: ${pods[differing]?.name} by netlink (first) and by /proc`;
      assert.deepEqual(
        pickComparableFields(report, second),
        pickComparableFields(second, report),
        who,
      );
    }
    await sleep(POLL_MS);
  }
  const seconds = ((Date.now() - from) / 1000).toFixed(1);
  console.log(`${at}: the same by netlink and by /proc after ${seconds} s`);
}

function isSame({ report, second }: PodState): boolean {
  return (
    JSON.stringify(pickComparableFields(report, second)) ===
    JSON.stringify(pickComparableFields(second, report))
  );
}

type OptionalReport = Report | null | undefined;

/**
 * Returns the fields that must not depend on the socket source or on timing. If there is a
 * netlink-only finding, the fields that it affects are left out.
 */
function pickComparableFields(report: OptionalReport, other: OptionalReport) {
  if (report === null || report === undefined) return null;
  const { role, ready, inQuorum, quorum, verdict, checks, findings, ports, links, peers } = report;
  const knowsMore = [report, other].some((one) =>
    one?.findings.some(({ code }) => NETLINK_ONLY_FINDINGS.has(code)),
  );
  const follows = {
    quorum,
    verdict,
    checks: checks.map(({ name, status }) => `${name} ${status}`),
    peers: peers.map(({ name, status }) => `${name} ${status}`),
  };
  return {
    role,
    ready,
    inQuorum,
    ...(knowsMore ? {} : follows),
    findings: findings
      .filter(({ code }) => !NETLINK_ONLY_FINDINGS.has(code) && !TRANSIENT_FINDINGS.has(code))
      .map(({ code, certainty }) => `${code} ${certainty}`),
    listeners: ports.map(({ port, listener }) => `${port} ${listener?.reach ?? 'none'}`),
    links: links
      .filter(({ state }) => state !== 'connecting')
      .map(({ direction, port, peer, state }) => `${direction} ${port} ${peer} ${state}`)
      .sort(),
  };
}
