/** Sets up the answers to `/stop-allowed`, and the test connections on which they rest. */
import { setTimeout as delay } from 'node:timers/promises';
import { isServerStatusQueryEnabled } from '../agent/config/settings.ts';
import type { Agent } from '../agent/loop/loop.ts';
import type { LeaderPortTest } from '../agent/loop/mesh/leader-port-test.ts';
import { getQuorumPort } from '../common/model/profile.ts';
import type { StopRequestHandler } from '../hold/stop-allowed.ts';
import { createPreStopCoordinator } from '../hold/stop-requests.ts';
import type { Collectors } from './collectors.ts';
import type { SidecarContext } from './context.ts';
import type { HttpListeners } from './listeners.ts';
import { createElectionPortClient, createPortTester } from './queries.ts';

interface StopSources {
  readonly agent: Agent;
  readonly podContext: Collectors;
  /** Returns null until the listeners are open. */
  readonly getListeners: () => HttpListeners | null;
}

interface StopCoordination {
  readonly handler: StopRequestHandler;
  /** Starts testing whether new connections would reach the other members. The collectors must be polling. */
  startConnectionTests(): void;
  stop(): void;
}

/** Sets up the answers to /stop-allowed, and the test connections on which they rest. */
export function createStopCoordination(
  { command, clock }: SidecarContext,
  { agent, podContext, getListeners }: StopSources,
): StopCoordination {
  const { evaluation } = command;
  const { getQueryResults, listObservers, listOtherMembers, refreshEnvoy } = podContext;
  const electionCheck = createElectionPortClient(command, {
    clock,
    report: agent.report,
    getQueryResults,
    listOtherMembers,
  });
  let leaderPortTest: LeaderPortTest | undefined;
  const stops = createPreStopCoordinator({
    getQueryResults,
    queries: { server: isServerStatusQueryEnabled(command), peers: command.ask.includes('peers') },
    observers: listObservers,
    listOpenPorts: () =>
      podContext
        .listOpenPorts()
        ?.filter((port) => port !== getListeners()?.port && port !== getListeners()?.healthPort) ??
      null,
    electionCheck,
    dnsCheck: podContext.dnsCheck,
    refreshEnvoy,
    refreshLeaderPort: () => leaderPortTest?.refresh(),
    clock,
    report: agent.report,
    onReport: agent.onReport,
    profile: evaluation.profile,
    hasMembersFile: command.membersFile !== null,
    publish: agent.setStopping,
    wallClock: () => new Date(),
    every(ms, work) {
      const timer = setInterval(work, ms).unref();
      return () => clearInterval(timer);
    },
  });

  function startConnectionTests(): void {
    const [quorumPort] = getQuorumPort(evaluation.profile)?.ports ?? [];
    if (electionCheck === null || quorumPort === undefined) return;
    podContext.startMeshTests(electionCheck, agent.report);
    leaderPortTest = podContext.startLeaderPortTest({
      clock,
      delay,
      listOtherMembers,
      report: agent.report,
      getQueryResults,
      canTestMesh: electionCheck.canTestMesh,
      port: quorumPort,
      probePort: createPortTester(quorumPort),
    });
  }

  return { handler: stops, startConnectionTests, stop: () => stops.stop() };
}
