/** Renders the sentences with which the shipped pages start. rules.test.yaml tests when these pages fire. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { buildRecordingRules } from '../../deploy/generate/prometheus/records.ts';
import { buildAlerts } from '../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import { run } from './tools.ts';

/** The values are in promtool's notation, with one sample a minute for ten minutes. */
type Series = readonly [selector: string, values: string];

interface Case {
  readonly name: string;
  /** The reason of the page, or the label `reason` of QuorumWritesFailing. The default is no-majority. */
  readonly reason?: string;
  /** The labels of the alert, if they are not those of the ensemble. */
  readonly labels?: string;
  readonly series: readonly Series[];
  readonly expected: string;
}

const ENSEMBLE = 'namespace="data",ensemble="zk"';
const [ALWAYS, NEVER] = ['1x10', '0x10'];
const GIB = 2 ** 30;

function createSidecarSeries(metric: string, pod: string, values: string, labels = ''): Series {
  return [`quorum_probe_${metric}{${ENSEMBLE},pod="${pod}",${labels}}`, values];
}

function createPodSeries(metric: string, pod: string, labels = '', values = ALWAYS): Series {
  return [`kube_pod_${metric}{namespace="data",pod="${pod}",${labels}}`, values];
}

function reportCause(pod: string, text: string, rank: number, labels: string): Series {
  return createSidecarSeries('outage_cause', pod, `${rank}x10`, `cause="${text}",${labels}`);
}

function stopServer(pod: string): Series[] {
  return [
    createSidecarSeries('in_quorum', pod, NEVER),
    createSidecarSeries('member_role', pod, ALWAYS, 'role="absent"'),
    reportCause(pod, 'The server is not running on', 20, `member="${pod}",kind="exit"`),
  ];
}

function runServer(pod: string, inQuorum = NEVER): Series[] {
  return [
    createSidecarSeries('in_quorum', pod, inQuorum),
    createSidecarSeries('member_role', pod, NEVER, 'role="absent"'),
  ];
}

function setContainerState(pod: string, state: string, reason: string, container = 'zookeeper') {
  const labels = `container="${container}",reason="${reason}"`;
  return createPodSeries(`container_status_${state}_reason`, pod, labels);
}

function countRestarts(pod: string, values: string): Series {
  return createPodSeries('container_status_restarts_total', pod, 'container="zookeeper"', values);
}

function killRepeatedly(pod: string, container = 'zookeeper'): Series[] {
  return [
    setContainerState(pod, 'last_terminated', 'OOMKilled', container),
    setContainerState(pod, 'waiting', 'CrashLoopBackOff', container),
  ];
}

function mountVolume(pod: string, stats: Readonly<Record<string, number>>): Series[] {
  const claim = `persistentvolumeclaim="data-${pod}"`;
  const all = { capacity_bytes: 8 * GIB, available_bytes: GIB, inodes: 9, inodes_free: 5 };
  return [
    createPodSeries('spec_volumes_persistentvolumeclaims_info', pod, claim),
    ...Object.entries({ ...all, ...stats }).map(
      ([name, value]): Series => [
        `kubelet_volume_stats_${name}{namespace="data",${claim}}`,
        `${value}x10`,
      ],
    ),
  ];
}

function relabel(series: readonly Series[], from: string | RegExp, to: string): Series[] {
  return series.map(([selector, values]) => [selector.replace(from, to), values]);
}

function adviseOnLog(pod: string): string {
  return `For the log of the exited server, run "kubectl logs ${pod} -n data --previous --all-containers --ignore-errors". `;
}

const STOPPED = [...stopServer('zk-0'), ...stopServer('zk-1'), ...runServer('zk-2')];
const NOT_RUNNING = 'The server is not running on zk-0 and zk-1. ';
const UNEXPLAINED = `${NOT_RUNNING}The cause is not known. ${adviseOnLog('zk-0')}`;
const KILLED = [...killRepeatedly('zk-0'), ...killRepeatedly('zk-1')];
const BOTH_KILLED = `The container zookeeper was OOM-killed on zk-0 and zk-1. ${NOT_RUNNING}${adviseOnLog('zk-0')}`;
const FULL = mountVolume('zk-0', { available_bytes: 0 });
const ONE_FULL = `A volume is full on zk-0. ${NOT_RUNNING}${adviseOnLog('zk-0')}`;
const ALL_FAULTS = [...KILLED, ...FULL, createPodSeries('status_unschedulable', 'zk-2')];

const DROPPED = 'A policy drops the packets to';
const PARTITIONED = [
  ...runServer('zk-0'),
  reportCause('zk-0', DROPPED, 30, 'member="zk-1",kind="cause"'),
];
const MEMORY_FULL = [
  ...runServer('zk-0', ALWAYS),
  createSidecarSeries('writes_blocked', 'zk-0', ALWAYS),
  reportCause('zk-0', 'Memory is full on', 40, 'member="zk-0",kind="cause",reason="memory-full"'),
];
/** The pods had sidecars until five minutes ago. */
const VANISHED = [createSidecarSeries('in_quorum', 'zk-0', '1x4 stale')];

const CAUSES: readonly Case[] = [
  { name: 'an OOM kill', series: [...STOPPED, ...KILLED], expected: BOTH_KILLED },
  {
    name: 'the first OOM kill, before the container has restarted',
    series: [...STOPPED, setContainerState('zk-1', 'terminated', 'OOMKilled')],
    expected: `The container zookeeper was OOM-killed on zk-1. ${NOT_RUNNING}${adviseOnLog('zk-0')}`,
  },
  {
    name: 'a server that runs between two OOM kills, which no scrape has seen',
    series: [
      ...runServer('zk-0'),
      reportCause('zk-0', 'The server keeps exiting on', 19, 'member="zk-0",kind="exit"'),
      setContainerState('zk-0', 'last_terminated', 'OOMKilled'),
      countRestarts('zk-0', '0x8 1 2'),
    ],
    expected: `The container zookeeper was OOM-killed on zk-0. The server keeps exiting on zk-0. ${adviseOnLog('zk-0')}`,
  },
  {
    name: 'the OOM kill of the second server in a pod',
    reason: 'no-primary',
    series: [
      ...runServer('zk-0', ALWAYS),
      createSidecarSeries('writes_blocked', 'zk-0', ALWAYS),
      reportCause('zk-0', 'There is no primary', 5, 'kind="symptom",reason="no-primary"'),
      ...killRepeatedly('zk-0', 'redis'),
    ],
    expected: `The container redis was OOM-killed on zk-0. There is no primary. ${adviseOnLog('zk-0')}`,
  },
  { name: 'a full volume', series: [...STOPPED, ...FULL], expected: ONE_FULL },
  {
    name: 'a volume without room for the next log file',
    series: [...STOPPED, ...mountVolume('zk-0', { available_bytes: 60_000_000 })],
    expected: ONE_FULL,
  },
  {
    name: 'a volume without a free inode',
    series: [...STOPPED, ...mountVolume('zk-0', { inodes_free: 0 })],
    expected: ONE_FULL,
  },
  {
    name: 'pods that cannot be scheduled, and are no targets',
    series: [
      ...runServer('zk-2'),
      reportCause('zk-2', 'Too few members form a quorum with', 2, 'member="zk-2",kind="symptom"'),
      ...['zk-0', 'zk-1'].map((pod) => createPodSeries('status_unschedulable', pod)),
    ],
    expected: 'Kubernetes cannot schedule zk-0 and zk-1. Too few members form a quorum with zk-2. ',
  },
  {
    name: 'exits that a running member reports too',
    series: [
      ...runServer('zk-0'),
      ...['zk-1', 'zk-2'].flatMap((pod) => [
        ...stopServer(pod),
        reportCause('zk-0', 'The server is not running on', 20, `member="${pod}",kind="exit"`),
      ]),
      ...killRepeatedly('zk-0', 'exporter'),
    ],
    expected: `The server is not running on zk-1 and zk-2. The cause is not known. ${adviseOnLog('zk-1')}`,
  },
  {
    name: 'an image that cannot be pulled, whose container has no previous log',
    series: [
      ...STOPPED,
      setContainerState('zk-0', 'waiting', 'ImagePullBackOff'),
      setContainerState('zk-1', 'waiting', 'ErrImagePull'),
    ],
    expected: `The image of the container zookeeper cannot be pulled for zk-0 and zk-1. ${NOT_RUNNING}`,
  },
  {
    name: 'the image of an init container, when all pods are gone',
    reason: 'no-pods',
    series: [
      ...VANISHED,
      createPodSeries(
        'init_container_status_waiting_reason',
        'zk-0',
        'container="setup",reason="InvalidImageName"',
      ),
    ],
    expected: 'The image of the container setup cannot be pulled for zk-0. ',
  },
  {
    name: 'the OOM kill of the sidecars, if none answers',
    reason: 'sidecars-down',
    series: [...VANISHED, ...killRepeatedly('zk-0', 'quorum-probe')],
    expected: 'The container quorum-probe was OOM-killed on zk-0. ',
  },
  {
    name: 'several faults at once',
    series: [...STOPPED, ...ALL_FAULTS, ...killRepeatedly('zk-1', 'agent')],
    expected: `A volume is full on zk-0. The container agent was OOM-killed on zk-1. The container zookeeper was OOM-killed on zk-0 and zk-1. Kubernetes cannot schedule zk-2. ${NOT_RUNNING}${adviseOnLog('zk-0')}`,
  },
  {
    name: 'series that two jobs scrape',
    series: [
      ...STOPPED,
      ...['a', 'b'].flatMap((job) => relabel([...KILLED, ...FULL], '{', `{job="${job}",`)),
    ],
    expected: `A volume is full on zk-0. ${BOTH_KILLED}`,
  },
  {
    name: 'series that have their namespace in exported_namespace',
    series: [
      ...STOPPED,
      ...relabel(
        [...KILLED, createPodSeries('info', 'zk-0')],
        'namespace=',
        'namespace="monitoring",exported_namespace=',
      ),
    ],
    expected: BOTH_KILLED,
  },
  {
    name: 'an ensemble that is not named after its StatefulSet',
    labels: 'namespace="data",ensemble="ring"',
    series: [...relabel(STOPPED, 'ensemble="zk"', 'ensemble="ring"'), ...KILLED],
    expected: BOTH_KILLED,
  },
  {
    name: "the server's own reason, before a pod that is pending",
    reason: 'memory-full',
    series: [...MEMORY_FULL, createPodSeries('status_unschedulable', 'zk-2')],
    expected: 'Memory is full on zk-0. Kubernetes cannot schedule zk-2. ',
  },
  {
    name: 'the full volume of a server that rejects writes',
    reason: 'memory-full',
    series: [...MEMORY_FULL, ...FULL],
    expected: 'A volume is full on zk-0. Memory is full on zk-0. ',
  },
];

const LOOK_ALIKES: readonly Case[] = [
  { name: 'without any series', series: [], expected: '' },
  { name: 'without the series of Kubernetes', series: STOPPED, expected: UNEXPLAINED },
  {
    name: 'an old OOM kill',
    series: [
      ...STOPPED,
      setContainerState('zk-0', 'last_terminated', 'OOMKilled'),
      countRestarts('zk-0', '0 1x9'),
    ],
    expected: UNEXPLAINED,
  },
  {
    name: 'an OOM kill before an exit for another reason',
    series: [
      ...STOPPED,
      setContainerState('zk-0', 'last_terminated', 'OOMKilled'),
      setContainerState('zk-0', 'terminated', 'Error'),
      countRestarts('zk-0', '0x9 1'),
    ],
    expected: UNEXPLAINED,
  },
  {
    name: 'a crash loop for another reason',
    series: [...STOPPED, ...relabel(KILLED, 'OOMKilled', 'Error')],
    expected: UNEXPLAINED,
  },
  {
    name: "the sidecar's own container",
    series: [
      ...STOPPED,
      ...killRepeatedly('zk-0', 'quorum-probe'),
      setContainerState('zk-1', 'waiting', 'ErrImagePull', 'quorum-probe-zookeeper'),
    ],
    expected: UNEXPLAINED,
  },
  {
    name: 'other containers beside a server that runs',
    series: [
      ...PARTITIONED,
      ...killRepeatedly('zk-0', 'exporter'),
      setContainerState('zk-0', 'waiting', 'ErrImagePull', 'logs'),
    ],
    expected: `${DROPPED} zk-1. `,
  },
  ...(
    [
      ['another ensemble', /zk-(?=\d)/, 'zk-test-'],
      ['another namespace', 'namespace="data"', 'namespace="test"'],
      ['another cluster', '{', '{cluster="b",'],
      ['another namespace in exported_namespace', '{', '{exported_namespace="test",'],
    ] as const
  ).map(([name, from, to]) => ({
    name,
    series: [...STOPPED, ...relabel(ALL_FAULTS, from, to)],
    expected: UNEXPLAINED,
  })),
  {
    name: 'a large volume at 99 %, a small one, and one that counts no inodes',
    series: [
      ...STOPPED,
      ...mountVolume('zk-0', { capacity_bytes: 1000 * GIB, available_bytes: 5 * GIB }),
      ...mountVolume('zk-1', { capacity_bytes: 50_000_000, available_bytes: 40_000_000 }),
      ...mountVolume('zk-2', { inodes: 0, inodes_free: 0 }),
    ],
    expected: UNEXPLAINED,
  },
  {
    name: 'a full volume that is read-only',
    series: [
      ...STOPPED,
      ...FULL,
      createPodSeries(
        'spec_volumes_persistentvolumeclaims_readonly',
        'zk-0',
        'persistentvolumeclaim="data-zk-0"',
      ),
    ],
    expected: UNEXPLAINED,
  },
  {
    name: 'a full volume of a member that works',
    reason: 'no-margin',
    series: [...runServer('zk-0', ALWAYS), ...FULL],
    expected: '',
  },
  {
    name: 'targets outside Kubernetes',
    labels: 'ensemble="zk"',
    series: [...relabel(STOPPED, 'namespace="data",', ''), ...ALL_FAULTS],
    expected: `${NOT_RUNNING}The cause is not known. `,
  },
];

const RANKS: readonly Case[] = [
  {
    name: 'a symptom is not called the cause',
    series: [
      reportCause('zk-0', 'The server does not serve on', 3, 'member="zk-0",kind="symptom"'),
    ],
    expected: 'The server does not serve on zk-0. The cause is not known. ',
  },
  {
    name: 'the ranks of one symptom on many pods do not add up',
    series: [
      ...PARTITIONED,
      ...['zk-0', 'zk-1', 'zk-2'].map((pod) =>
        reportCause(pod, 'There is no connection to', 18, 'member="zk-3",kind="symptom"'),
      ),
    ],
    expected: `${DROPPED} zk-1. `,
  },
  {
    name: 'two releases give one rank to two causes, and two ranks to one cause',
    series: [
      reportCause('zk-0', 'DNS lookups fail on', 20, 'member="zk-0"'),
      reportCause('zk-1', 'The handshake fails on', 20, 'member="zk-1",kind="cause"'),
      reportCause('zk-2', 'The handshake fails on', 12, 'member="zk-2"'),
    ],
    expected: 'The handshake fails on zk-1 and zk-2. ',
  },
];

/** Returns the start of a page's description, which ends with its last trim marker. */
function findSentences(reason: string): { readonly template: string; readonly labels: string } {
  const pages = buildAlerts(DEFAULT_SETTINGS).filter((alert) => 'reason' in alert);
  const page =
    pages.find((one) => one.reason === reason && one.name !== 'QuorumWritesFailing') ??
    pages.find((one) => one.reason === null);
  const template = /^.*-}}\n/s.exec(page?.description ?? '')?.[0];
  assert.ok(template, `the page for ${reason} names no cause`);
  return { template, labels: page?.reason === null ? `reason="${reason}"` : '' };
}

function checkCase({ reason = 'no-majority', labels = ENSEMBLE, series, expected }: Case): void {
  const page = findSentences(reason);
  const alertLabels = `${labels},${page.labels}`;
  const { record, expr } = buildRecordingRules(DEFAULT_SETTINGS).owners;
  const alert = { alert: 'Page', expr: 'firing', annotations: { start: `${page.template}…` } };
  const pairs = [...alertLabels.matchAll(/(\w+)="(.*?)"/g)].map(([, key, value]) => [key, value]);
  const unitTest = {
    interval: '1m',
    input_series: [...series, [`firing{${alertLabels}}`, ALWAYS]].map(([selector, values]) => ({
      series: selector,
      values,
    })),
    alert_rule_test: [
      {
        eval_time: '10m',
        alertname: 'Page',
        exp_alerts: [
          { exp_labels: Object.fromEntries(pairs), exp_annotations: { start: `${expected}…` } },
        ],
      },
    ],
  };
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-causes-'));
  try {
    const groups = [{ name: 'page', rules: [{ record, expr }, alert] }];
    writeFileSync(join(folder, 'rules.json'), JSON.stringify({ groups }));
    const suite = { rule_files: ['rules.json'], evaluation_interval: '2m', tests: [unitTest] };
    writeFileSync(join(folder, 'test.json'), JSON.stringify(suite));
    const printed = run(toolPath('promtool'), ['test', 'rules', join(folder, 'test.json')]);
    assert.match(printed, /SUCCESS/);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

for (const [title, cases] of [
  ['a page names', CAUSES],
  ['a page adds no cause', LOOK_ALIKES],
  ["a page chooses among the sidecars' causes", RANKS],
] as const) {
  for (const one of cases)
    test(`${title}: ${one.name}`, { skip: skipWithout('promtool') }, () => checkCase(one));
}
