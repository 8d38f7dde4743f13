import type { FindingCode } from '../../src/model/findings.ts';
import type { Report } from '../../src/model/report.ts';
import type { FreezableMember } from './member-process.ts';
import { startFaultyProxy } from './mesh-proxy.ts';
import type { StandIn } from './stand-in.ts';

export interface ScenarioContext {
  readonly standIn: StandIn;
  /** The member whose status page the user watches. */
  readonly watched: FreezableMember;
  /** Announces an event, waits until the probe's report meets the condition, and prints the report. */
  show(event: string, condition: (report: Report) => boolean): Promise<void>;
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

export function isHealthy({ ready, verdict, ensemble }: Report): boolean {
  return ready && verdict === 'healthy' && ensemble.verdict === 'healthy';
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
    async play({ standIn, show, hold }) {
      await standIn.disconnectAll();
      const stopProxy = await startFaultyProxy(standIn);
      try {
        await show(
          'A mesh proxy now sends peer traffic to an address on which the server does not listen. Every server is still running, so a TCP check would pass.',
          isUnreadyWith('mesh-loopback-delivery'),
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
        // The other probes' reports need a second to reflect the crash.
        (report) =>
          isUnreadyWith('no-quorum')(report) &&
          report.ensemble.voters.every(({ state }) => state === 'out'),
      );
      await pause();
      const leader = await standIn.elect();
      await show(
        `${leader.name} has been elected, and ${lost.name} is still down.`,
        ({ ready, ensemble }) => ready && ensemble.verdict === 'degraded',
      );
      await hold();
    },
  },
];
