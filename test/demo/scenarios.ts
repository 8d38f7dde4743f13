import type { Report } from '../../src/common/model/report.ts';
import type { FindingCode } from '../../src/common/problems/findings.ts';
import type { FreezableMember } from './member-process.ts';
import { startFaultyProxy } from './mesh-proxy.ts';
import type { StandIn } from './stand-in.ts';

export interface ScenarioContext {
  readonly standIn: StandIn;
  /** The member whose status page the user watches. */
  readonly watched: FreezableMember;
  /** The port on which the sidecars query Envoy's admin interface. */
  readonly adminPort: number;
  /** Announces an event, waits until the probe's report meets the condition, and prints the report. */
  show(event: string, condition: (report: Report) => boolean): Promise<void>;
  /** Like `show`, but does not print the report. */
  waitFor(event: string, condition: (report: Report) => boolean): Promise<void>;
  /** Gives the user time to read. */
  pause(): Promise<void>;
  /** Like `pause`, but a scenario that the user selected stays in this state until the next key. */
  hold(): Promise<void>;
}

/** A scenario starts from a healthy ensemble. The player reconnects the members afterwards. */
export interface Scenario {
  readonly name: string;
  readonly title: string;
  play(context: ScenarioContext): Promise<void>;
}

function hasProxyConfiguration({ asked }: Report): boolean {
  return asked.envoy?.state === 'answered';
}

export function isHealthy(report: Report): boolean {
  // Until its next poll, the sidecar would blame the removed proxy for the next scenario's fault.
  if (hasProxyConfiguration(report)) return false;
  const { ready, verdict, ensemble } = report;
  // A follower cannot count the other followers, so its verdict on the ensemble can be unknown.
  return ready && verdict === 'healthy' && ensemble.verdict !== 'degraded';
}

function isUnreadyWith(code: FindingCode): (report: Report) => boolean {
  return ({ ready, findings }) => !ready && findings.some((finding) => finding.code === code);
}

export const SCENARIOS: readonly Scenario[] = [
  {
    name: 'healthy',
    title: 'A healthy ensemble',
    async play({ show, hold }) {
      await show('Both followers are connected to the leader.', isHealthy);
      await hold();
    },
  },
  {
    name: 'mesh',
    title: 'The mesh delivers to loopback',
    async play({ standIn, adminPort, waitFor, show, hold }) {
      const stopProxy = await startFaultyProxy(standIn, adminPort);
      try {
        await waitFor(
          'A mesh proxy is starting. The sidecar reads its configuration within 15 seconds.',
          hasProxyConfiguration,
        );
        await standIn.disconnectAll();
        await show(
          'The proxy now sends peer traffic to an address on which the server does not listen. Every server is still running, so a TCP check would pass.',
          ({ ready, findings }) =>
            !ready &&
            findings.some(
              ({ code, certainty }) =>
                code === 'mesh-loopback-delivery' && certainty === 'confirmed',
            ),
        );
        await hold();
      } finally {
        stopProxy();
      }
    },
  },
  {
    name: 'hung',
    title: 'A hung member',
    async play({ watched, show, hold }) {
      await watched.freeze();
      try {
        await show(
          `The process of ${watched.name} is frozen. Its ports stay open and its connections stay ESTABLISHED, so a TCP check would pass.`,
          isUnreadyWith('server-unresponsive'),
        );
        await hold();
      } finally {
        watched.unfreeze();
      }
    },
  },
  {
    name: 'leader',
    title: 'A lost leader',
    async play({ standIn, show, pause, hold }) {
      const lost = await standIn.loseLeader();
      await show(
        `The leader ${lost.name} has crashed. The demo delays the election so that you can see it.`,
        isUnreadyWith('no-quorum'),
      );
      await pause();
      const leader = await standIn.elect();
      await show(
        `${leader.name} has been elected, and ${lost.name} is still down.`,
        ({ ready }) => ready,
      );
      await hold();
    },
  },
];
