/** Histories of an ensemble, and the page that each must cause. */
import type { AlertName } from '../../deploy/generate/prometheus/alert.ts';

/** The value of each series at one moment. The series lack the ensemble's labels. */
export type Samples = Readonly<Record<string, number>>;
export type Phase = readonly [seconds: number, samples: Samples];

export interface History {
  readonly phases: readonly Phase[];
  /** The only page. It must fire without a gap from `bySeconds` until the last phase begins. */
  readonly page?: { readonly name: AlertName; readonly bySeconds: number };
}

function setByPod(metric: string, values: readonly number[], labels = ''): Samples {
  return Object.fromEntries(
    values.map((value, pod) => [`${metric}{pod="db-${pod}"${labels}}`, value]),
  );
}

const setUp = (...values: number[]): Samples => setByPod('up', values, ',job="quorum-probe"');
const setInQuorum = (...values: number[]): Samples => ({
  ...setUp(...values.map(() => 1)),
  ...setByPod('quorum_probe_in_quorum', values),
});
const setBlocked = (...values: number[]): Samples =>
  setByPod('quorum_probe_writes_blocked', values);
const setLeaders = (...values: number[]): Samples =>
  setByPod('quorum_probe_member_role', values, ',role="leader"');
const setFinding = (code: string): Samples =>
  setByPod('quorum_probe_finding', [1], `,code="${code}",severity="warning"`);
const setPods = (desired: number, ready: number): Samples => ({
  'kube_statefulset_replicas{namespace="data",statefulset="db"}': desired,
  'kube_statefulset_status_replicas_ready{namespace="data",statefulset="db"}': ready,
});

const HEALTHY = setInQuorum(1, 1, 1);
const LOST = setInQuorum(0, 0, 0);
const UNKNOWN = setInQuorum(Number.NaN, Number.NaN);
const UNCONFIRMED = { ...UNKNOWN, ...setFinding('peer-missing') };
const BLOCKED = { ...HEALTHY, ...setBlocked(1, 0, 0) };
const REJECTING = { ...HEALTHY, ...setFinding('server-rejects-work') };
const STALLED = { ...setInQuorum(0, 1, 1), ...setFinding('commits-stalled') };
const START_SECONDS = 60;

function repeat(count: number, ...phases: Phase[]): Phase[] {
  return Array.from({ length: count }, () => phases).flat();
}

function expectSilence(...phases: Phase[]): History {
  return { phases: [[START_SECONDS, HEALTHY], ...phases, [150, HEALTHY]] };
}

function expectPage(name: AlertName, withinSeconds: number, ...phases: Phase[]): History {
  return { ...expectSilence(...phases), page: { name, bySeconds: START_SECONDS + withinSeconds } };
}

export const HISTORIES: Readonly<Record<string, History>> = {
  'a lost quorum': expectPage('QuorumLost', 60, [300, LOST]),
  'blocked writes': expectPage('QuorumWritesFailing', 60, [300, BLOCKED]),
  'a refusal that an older sidecar reports': expectPage('QuorumWritesFailing', 60, [
    300,
    REJECTING,
  ]),
  'a stalled leader with idle followers': expectPage('QuorumWritesFailing', 60, [
    300,
    { ...STALLED, ...setLeaders(1, 0, 0) },
  ]),
  'blocked writes of a member that is out of the quorum': expectPage('QuorumWritesFailing', 60, [
    120,
    { ...BLOCKED, ...STALLED },
  ]),
  'short pauses': expectPage('QuorumWritesFailing', 270, ...repeat(9, [35, HEALTHY], [30, LOST])),
  'long pauses': expectPage('QuorumLost', 90, ...repeat(4, [30, HEALTHY], [90, LOST])),
  'survivors that cannot confirm the quorum': expectPage('QuorumLost', 60, [3900, UNCONFIRMED]),
  'a last pod that stays ready after its node has failed': expectPage(
    'QuorumLost',
    60,
    [120, LOST],
    [120, setPods(3, 1)],
    [120, setPods(3, 0)],
  ),
  'a restart of kube-state-metrics in a total outage': expectPage(
    'QuorumLost',
    60,
    [120, setPods(3, 0)],
    [180, {}],
    [120, setPods(3, 0)],
  ),
  'scrapes that fail during an outage': expectPage(
    'QuorumWritesFailing',
    60,
    [120, BLOCKED],
    [420, setUp(0, 0, 0)],
    [30, BLOCKED],
  ),
  'a total outage with only the status metrics, in exported_namespace': expectPage(
    'QuorumLost',
    60,
    [
      180,
      {
        'kube_statefulset_status_replicas{namespace="monitoring",exported_namespace="data",statefulset="db"}': 3,
        'kube_statefulset_status_replicas_ready{namespace="monitoring",exported_namespace="data",statefulset="db"}': 0,
      },
    ],
  ),
  'a split brain': expectPage('QuorumTwoLeaders', 60, [
    180,
    { ...HEALTHY, ...setLeaders(1, 1, 0) },
  ]),
  'a hung former leader': expectSilence([30, LOST], [300, { ...STALLED, ...setLeaders(1, 1, 0) }]),
  'a stalled follower': expectSilence([300, { ...STALLED, ...setLeaders(0, 1, 0) }]),
  'a refusal that concerns one member': expectSilence([300, { ...REJECTING, ...setBlocked(0) }]),
  'an isolated former primary with an older sidecar': expectSilence([
    300,
    { ...REJECTING, ...setInQuorum(0, 1, 1) },
  ]),
  'a slow election': expectSilence([55, LOST]),
  'a rollout with three elections': expectSilence(
    ...repeat(3, [30, LOST], [60, setInQuorum(0, 1, 1)]),
  ),
  'sidecars that become unable to judge': expectSilence([300, UNKNOWN]),
  'failing scrapes of ready pods': expectSilence([300, { ...setUp(0, 0, 0), ...setPods(3, 3) }]),
  'scaling to zero': expectSilence([30, LOST], [300, setPods(0, 0)]),
  'removing the sidecars': expectSilence([300, setPods(3, 3)]),
  'sidecars that never could judge': {
    phases: [
      [30, LOST],
      [300, UNCONFIRMED],
    ],
  },
};
