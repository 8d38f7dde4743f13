// A step that discards data, or that forces an election or a membership, may be printed only if a test runs it
// on that system's real server. The first tests walk the typed steps. The later ones search the untyped text and
// the manuals by their words, so add the words of a new kind of step.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { transformSync } from 'esbuild';
import { BIND_NEW_VOLUME } from '../../src/cli/diagnose/analyze/fit-remedies.ts';
import {
  getEffect,
  hasAction,
  joinSentences,
  joinStepsWithCommands,
  type Steps,
} from '../../src/common/problems/steps.ts';
import { PROFILES } from '../../src/systems/index.ts';
import { listShardReplacementSteps } from '../../src/systems/redis-cluster/lost-shards.ts';
import { listBlockingScriptSteps } from '../../src/systems/shared/redis/blocking-scripts.ts';
import { REMEDY_CATALOGUE } from '../common/problems/remedy-catalogue.ts';
import { findActions } from '../extended/cluster/drills/actions/index.ts';
import { DATA_DRILLS } from '../extended/cluster/drills/data-incidents.ts';

const ROOT = join(import.meta.dirname, '../..');

const REDIS_REPAIRS = 'test/extended/lab/scenarios/redis-repairs.long.test.ts';
const ETCD_REPAIRS = 'test/extended/lab/scenarios/etcd-repairs.long.test.ts';
const COMPARISONS = 'test/extended/lab/scenarios/comparisons.test.ts';
const MOVED_PODS = 'test/extended/lab/scenarios/redis-moved-pods.long.test.ts';

/** The catalogue, and the steps that `diagnose` adds to a cause if its evidence allows them. */
const REMEDIES: readonly { system: string; steps: Steps }[] = [
  ...REMEDY_CATALOGUE,
  ...[...PROFILES.values()].flatMap(({ name, advice }) =>
    advice.discardData === undefined ? [] : { system: name, steps: [BIND_NEW_VOLUME] },
  ),
  { system: 'redis-cluster', steps: listShardReplacementSteps(['db-0', 'db-1'], ['db-2']) },
  { system: 'redis-cluster', steps: listBlockingScriptSteps('db-0', 'EXEC') },
];

const DISCARDING_STEPS = REMEDIES.flatMap(({ system, steps }) =>
  steps
    .filter((step) => getEffect(step) === 'discards-data')
    .map((step) => ({ system, text: joinStepsWithCommands([step]).replace(/\{pods?\}/g, 'db-0') })),
);
type DiscardingStep = (typeof DISCARDING_STEPS)[number];

/** A test outside the drills. Each title is a part of the title of a test in `file`. */
interface OtherCase {
  /** The whole text of each step, with its commands. Change it only together with the test. */
  readonly steps: readonly string[];
  readonly systems: readonly string[];
  readonly file: string;
  readonly title: string;
  /** The test in which the copy that would remain is behind, or the reason why there is none. */
  readonly behind: { readonly title: string; readonly file?: string } | { readonly reason: string };
}

const CHOSEN_COPY = { reason: 'The step leaves it to the reader to decide which copy to keep.' };

const PROMOTIONS = ['FORCE', 'TAKEOVER'].map(
  (mode) =>
    `If db-0 is still a master, run CLUSTER FAILOVER ${mode} on the replica that has every write.`,
);
const MOVE_APPEND_ONLY_FILES = 'Move the append-only files of db-0 to a backup folder.';

const OTHER_CASES: readonly OtherCase[] = [
  {
    steps: [
      'After "join", no member may start empty, because only the folder intact/joined has every write without the damage. Copy it beside version-2 in the dataDir of db-0, and its log.* files to the dataLogDir instead if that differs. In one command, rename version-2 to a backup and the copy to version-2. Then restart the pod, skip the next steps, and run diagnose again.',
    ],
    systems: ['zookeeper'],
    file: 'test/extended/lab/scenarios/zookeeper-repairs.long.test.ts',
    title: 'the joined folder restores every write beside a survivor that is behind',
    behind: { file: COMPARISONS, title: 'a damaged record that no other copy has is never joined' },
  },
  {
    steps: [
      'If SENTINEL MASTER still names a damaged member, do not wait, because Sentinels that have restarted without their master cannot fail over. Copy the folder that has every write beside the appendonlydir of that member. In one command, rename appendonlydir to a backup and the copy to appendonlydir, because the master must never start empty. Then restart that pod, skip the next steps, and run diagnose again.',
    ],
    systems: ['redis-sentinel'],
    file: REDIS_REPAIRS,
    title: 'a damaged master gets the files of its best replica',
    behind: { file: COMPARISONS, title: 'the comparison covers every intact copy' },
  },
  {
    steps: [
      'Move version-2 in the dataDir and dataLogDir of db-0 to a backup folder, and keep myid.',
    ],
    systems: ['zookeeper'],
    file: 'test/extended/lab/scenarios/zookeeper-repairs.long.test.ts',
    title: 'two members with a damaged log copy every write',
    behind: { file: COMPARISONS, title: 'the last write of a survivor that is behind' },
  },
  {
    steps: [
      'Register db-0 again with etcdctl member remove and member add.',
      'Move the data directory of db-0 to a backup folder.',
    ],
    systems: ['etcd'],
    file: ETCD_REPAIRS,
    title: 'two members with a damaged log copy every write',
    behind: { title: 'no member is emptied beside a survivor that is behind' },
  },
  {
    steps: [...PROMOTIONS, MOVE_APPEND_ONLY_FILES],
    systems: ['redis-cluster'],
    file: REDIS_REPAIRS,
    title: 'replaces a damaged master if its replica is current',
    behind: { title: 'a replica that is behind is not promoted' },
  },
  {
    steps: [MOVE_APPEND_ONLY_FILES],
    systems: ['redis-sentinel'],
    file: REDIS_REPAIRS,
    title: 'a damaged append-only file is replaced after the failover of Sentinel',
    behind: {
      title: 'a damaged append-only file is kept if Sentinel has promoted a replica that is behind',
    },
  },
  {
    steps: ['Move dump.rdb of db-0 to a backup folder.'],
    systems: ['redis-cluster', 'redis-sentinel'],
    file: REDIS_REPAIRS,
    title: 'a damaged snapshot is replaced after the failover',
    behind: { reason: 'No tool reads the writes of a damaged snapshot.' },
  },
  {
    steps: [MOVE_APPEND_ONLY_FILES],
    systems: ['redis-cluster', 'redis-sentinel'],
    file: REDIS_REPAIRS,
    title: 'a damaged base file is replaced after the failover',
    behind: { title: 'the writes after a damaged base file are kept if the replica lacks them' },
  },
  {
    steps: [
      'Run SHUTDOWN NOSAVE on db-0. It restarts from its append-only file, and loses only the writes of the unfinished script (EXEC redis-cli SHUTDOWN NOSAVE).',
    ],
    systems: ['redis-cluster'],
    file: REDIS_REPAIRS,
    title: 'a script that has written ends with the restart of its master',
    behind: { title: 'with the restart of its master, whose replica is' },
  },
  {
    steps: [
      "Let a running resharding finish. Otherwise close the slots with --cluster fix of the server's own CLI. Start no failover until then.",
    ],
    systems: [''],
    file: REDIS_REPAIRS,
    title: '--cluster fix closes an open slot and keeps its keys',
    behind: { reason: 'The command moves keys, and replaces no copy.' },
  },
  {
    steps: [
      'Check that the master of this replica has your data, because the replica will copy it. Then run redis-cli CLUSTER REPLICATE MASTER-ID on this server, with the ID of that same master from CLUSTER NODES.',
    ],
    systems: ['redis-cluster'],
    file: MOVED_PODS,
    title: "a replica in a Redis Cluster that dials its master's old address is repaired",
    behind: CHOSEN_COPY,
  },
  {
    steps: [
      "Check that the current master has your data, because the replica will copy it. Then run REPLICAOF ADDRESS PORT on this pod's Redis server, with the master's new address and port.",
    ],
    systems: ['redis-sentinel'],
    file: MOVED_PODS,
    title: 'a replica beside a sentinel that dials an old address is repaired',
    behind: CHOSEN_COPY,
  },
  {
    steps: [
      'If the majority has the data that you want to keep, then in db-0, move version-2 in its dataDir and dataLogDir to a backup folder, and keep myid.',
    ],
    systems: ['zookeeper'],
    file: 'test/extended/cluster/scenarios/rollout-faults.test.ts',
    title: 'rollout does not let a member that ran standalone rejoin with its data',
    behind: CHOSEN_COPY,
  },
  {
    steps: [
      'Start only the damaged nodes once with -Dcassandra.commitlog.ignorereplayerrors=true, which skips what they cannot read. The next steps do that.',
    ],
    systems: ['cassandra'],
    file: 'test/extended/lab/scenarios/cassandra-repair.fetched.test.ts',
    title: 'the remedy for corrupt commit logs',
    behind: { title: 'loses no write that a replica can still read' },
  },
];

/** The whole text of the steps that only a drill runs. */
const DRILLED_STEPS = [
  'Otherwise bind one new volume to the claim of db-0, or recreate that claim under the same name with a storage class that works. Do not yet repair a class, a provisioner or a quota that would give the other pods new volumes too.',
  'On db-2, run CLUSTER FORGET with the IDs of that master and of its replicas. Finish within a minute, or the nodes learn those IDs from each other again.',
  'On db-0, run CLUSTER ADDSLOTSRANGE with the slots that have no owner in CLUSTER NODES on db-2. Before Redis 7, use CLUSTER ADDSLOTS.',
  'On db-1, wait until CLUSTER NODES lists db-0, and then run CLUSTER REPLICATE with the ID of db-0.',
];

/** A drill fails unless the responder has run each action that its incident lists. */
function isDrilled({ system, text }: DiscardingStep): boolean {
  if (!DRILLED_STEPS.includes(text)) return false;
  const names = findActions(text).map(({ action }) => action.name);
  const incidents = DATA_DRILLS.flatMap((drill) => (drill.setup === system ? drill.incidents : []));
  return incidents.some(
    ({ cause, actions = [] }) =>
      actions.some((name) => names.includes(name)) &&
      incidents.some((other) => other.cause === cause && other.isSurvivorBehind),
  );
}

function covers({ steps, systems }: OtherCase, { system, text }: DiscardingStep): boolean {
  return systems.includes(system) && steps.includes(text);
}

/** Removes the comments and the unreachable statements, and puts every string into double quotes or backticks. */
function compile(source: string): string {
  const options = { loader: 'ts', minifySyntax: true, minifyWhitespace: true } as const;
  return transformSync(source, { ...options, charset: 'utf8' }).code;
}

/** Lists the titles of the tests that can run. The option `skip` without a value stands for a missing tool. */
function listTestTitles(source: string): string[] {
  const code = compile(source);
  if (/\b(?:skip|todo|only)[:(]|\bskip=(?!await )/.test(code)) return [];
  return [...code.matchAll(/\b(?:test\(|it\(|clusterCase\("\w+",)(["`])(.+?)\1,/g)].map(
    ([, , title = '']) => title,
  );
}

test('a drill or a lab case runs every step that discards data, also with a survivor that is behind', () => {
  assert.ok(DISCARDING_STEPS.length > 20);
  assert.deepEqual(
    DISCARDING_STEPS.filter(
      (step) => !isDrilled(step) && !OTHER_CASES.some((one) => covers(one, step)),
    ),
    [],
    "run the step in a drill or a lab test, or link to the system's own procedure",
  );
});

test('every listed step that discards data is still printed', () => {
  const listed = [...OTHER_CASES.flatMap(({ steps }) => steps), ...DRILLED_STEPS];
  assert.deepEqual(
    listed.filter((text) => !DISCARDING_STEPS.some((step) => step.text === text)),
    [],
  );
});

test('every listed case is a test that can run', () => {
  for (const one of OTHER_CASES)
    for (const { file, title } of [
      one,
      ...('title' in one.behind ? [{ ...one, ...one.behind }] : []),
    ])
      assert.ok(
        listTestTitles(read(file)).some((own) => own.includes(title)),
        `${file} no longer runs "${title}"`,
      );
});

test('a test that is commented out, unreachable or skipped does not count', () => {
  const source = "test('it works', { skip }, () => {});";
  assert.deepEqual(listTestTitles(source), ['it works']);
  for (const changed of [
    `// ${source}`,
    `/* ${source} */`,
    `if (false) ${source}`,
    `const skip = true; ${source}`,
    source.replace('test(', 'test.skip('),
    source.replace('skip', 'skip: true'),
  ])
    assert.deepEqual(listTestTitles(changed), [], changed);
});

test('a test covers neither a longer sentence nor the same sentence for another system', () => {
  const isTested = (system: string, text: string) =>
    isDrilled({ system, text }) || OTHER_CASES.some((one) => covers(one, { system, text }));
  for (const { system, text } of DISCARDING_STEPS) {
    assert.ok(!isTested(system, text.replace(/\.$/, ', and wipe all other members.')), text);
    assert.ok(!isTested(system, `${text} Wipe all other members.`), text);
    assert.ok(!isTested('consul', text), text);
  }
});

test('no further file creates a step that discards data', () => {
  const creating = listSourceFiles('src').filter((path) => TYPED_STEP.test(read(path)));
  assert.deepEqual(
    creating
      .filter((path) => !/^src\/systems\/.*\/(?:logs|log-repairs)\b/.test(path))
      .sort((a, b) => a.localeCompare(b)),
    [
      'src/agent/report/findings/divergence.ts',
      'src/agent/report/findings/stale-addresses.ts',
      // This file converts the text of custom profiles and of earlier releases.
      'src/agent/report/text-remedies.ts',
      // The search by words covers the profile's text in this step.
      'src/cli/diagnose/analyze/causes/status-causes.ts',
      'src/cli/diagnose/analyze/fit-remedies.ts',
      'src/cli/diagnose/problems/cause-remedies.ts',
      'src/systems/redis-cluster/lost-shards.ts',
      'src/systems/shared/redis/blocking-scripts.ts',
    ],
    'add the steps of a new file to REMEDIES',
  );
});

/** Matches the creation of a step that discards data, with its sentence if that follows directly. */
const TYPED_STEP = /createStep\(\s*'(?:force|discard-data)',\s*(?:(['"`]).*\1)?/;

const RISKY_STEP = new RegExp(
  [
    /\bmove (?:(?!\. ).){0,90}?(?:aside|to a backup folder)|\b(?:wipe|rm -r)\b/,
    /\b(?:delete|remove|discard|(?<!\b(?:an|its) )empty|erase|clear) (?:only )?(?:the |its |their |that |this |a |all )*(?:data\b(?! server)|keys|volumes?|claims?|pvc|segments?|version-2)/,
    /\b(?:restore|restoring) (?:a |the |an |every member from the same )?(?:backup|snapshot|intact copy|version-2)|snapshot restore|zkTxnLogToolkit\.sh/,
    /\bbind one new volume|\b(?:reset|format) (?:a|one|the|this|that|every) (?:node|controller|member)|rabbitmqctl (?:force_)?reset|\.sh format/,
    /\betcdctl (?:compact|del|member (?:add|remove))|force-new-cluster|initial-cluster-state=existing/,
    /\b(?:cluster|sentinel) (?:failover|forget|reset|replicate|remove|fix|create|addslots\w*)\b(?![ -]timeout)|\brun REPLICAOF|redis-check-aof|\bflush(?:all|db)\b|\bpromote (?:its|one|a|the) replica with/,
    /unsafe-bootstrap|detach-cluster|set cluster\.initial_\w+_nodes|allocate_(?:stale|empty)_primary/,
    /peers\.json|force[-_](?:recovery|boot|leave)|safe_to_bootstrap|pc\.bootstrap|wsrep-new-cluster|bootstrap a new cluster/,
    /peer-remove|remove-(?:peer|controller)|forget_cluster_node|replace_address|ignorereplayerrors|nodetool (?:removenode|assassinate)/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gi',
);

/** Matches the start of a clause that forbids the step which follows. */
const PROHIBITION = /\b(?:do not|never|avoid)\b[^.,:;]*$/i;

interface TestedStep {
  /** Matches the words that `RISKY_STEP` finds. */
  readonly step: RegExp;
  /** The source files, manual pages and runbook sections that may give the step. */
  readonly printedIn: readonly string[];
  /** The test files that run the step, each with the text that does so. */
  readonly runBy: Readonly<Record<string, string>>;
}

const DRILLS = 'test/extended/cluster/drills/data-incidents.ts';

const TESTED_STEPS: readonly TestedStep[] = [
  {
    step: /^zkTxnLogToolkit/,
    printedIn: ['src/systems/zookeeper/log-repairs.ts'],
    runBy: { [COMPARISONS]: "listPrintedSteps('zookeeper', 'snapshot-missing')" },
  },
  {
    step: /^etcdctl member remove/,
    printedIn: ['src/systems/etcd/voters.ts'],
    runBy: { 'test/extended/lab/scenarios/etcd-members.long.test.ts': 'listUnstartedVoterSteps(' },
  },
  {
    step: /^move version-2/i,
    printedIn: [
      'src/systems/zookeeper/profile.ts',
      'runbook: data-diverged',
      'runbook: ran-standalone',
    ],
    runBy: {
      [DRILLS]: "'move-version-2'",
      'test/extended/cluster/scenarios/rollout-faults.test.ts': '/data/version-2.standalone',
    },
  },
  {
    step: /^move \$\{files\}|^cluster failover/i,
    printedIn: ['src/systems/shared/redis/log-repairs.ts', 'runbook: redis-cluster'],
    runBy: {
      [DRILLS]: "'move-append-only-files'",
      [REDIS_REPAIRS]: "for (const mode of ['FORCE', 'TAKEOVER'])",
    },
  },
  {
    step: /^cluster fix/,
    printedIn: ['runbook: slot-migration-open'],
    runBy: { [REDIS_REPAIRS]: "'--cluster', 'fix'" },
  },
  {
    step: /^cluster create/,
    printedIn: [
      'src/systems/redis-cluster/profile.ts',
      'src/cli/diagnose/problems/cause-remedies.ts',
      'runbook: cluster-not-created',
      'src/systems/redis-cluster/notes.ts',
      'deploy/PROFILES.md',
    ],
    runBy: { 'test/extended/lab/systems/redis/redis.ts': "'--cluster', 'create'" },
  },
  {
    step: /REPLICAOF|SENTINEL REMOVE/,
    printedIn: [
      'src/systems/redis-sentinel/profile.ts',
      'runbook: QuorumTwoLeaders',
      'runbook: primary-lost',
    ],
    runBy: { [REDIS_REPAIRS]: 'await monitor(other, kept.pod.address)' },
  },
  {
    step: /^CLUSTER REPLICATE/,
    printedIn: ['src/systems/redis-cluster/profile.ts', 'src/systems/redis-cluster/lost-shards.ts'],
    runBy: { [MOVED_PODS]: "{ 'MASTER-ID': id }" },
  },
  {
    step: /SENTINEL RESET/,
    printedIn: ['src/systems/redis-sentinel/profile.ts', 'runbook: former-voters'],
    runBy: { 'test/extended/lab/accuracy/outages/redis-roles.ts': "'SENTINEL RESET lab'" },
  },
  {
    step: /initial_master_nodes/,
    printedIn: ['src/systems/elasticsearch/logs.ts'],
    runBy: {
      'test/extended/lab/systems/elasticsearch/elasticsearch.ts': 'cluster.initial_master_nodes',
    },
  },
];

/** These phrases have the words of a risky step, but they discard and force nothing. */
const HARMLESS_PHRASES = [
  'restore a snapshot into a new cluster',
  'Register a new member with etcdctl member add before you start it',
  'Move only that empty file to a backup folder',
  // The runbook has set the claim's volume to Retain before this command.
  'kube delete pvc "$CLAIM" --wait=false',
  'delete only the claims that are Pending',
  'its replicas then delete their keys',
  // Without an option, the command waits until the replica has all writes of its running master.
  'run CLUSTER FAILOVER on',
];

/** The files that contain advice. The handovers of `rollout` are steps of the program, and have their own tests. */
const SOURCES = [
  'src/systems',
  'src/common/problems',
  'src/agent/report',
  'src/cli/shared',
  'src/cli/diagnose',
  'src/cli/rollout/state.ts',
  'deploy/generate/prometheus',
];

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

function removeComments(source: string): string {
  return source.replace(/^\s*(?:\/\/.*|\/\*[\s\S]*?\*\/)/gm, '');
}

function listSourceFiles(path: string): string[] {
  if (path.endsWith('.ts')) return [path];
  return readdirSync(join(ROOT, path), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `${path}/${name}`);
}

/** Returns the text of each place that gives advice. Comments and patterns are not advice, and typed steps are left out. */
function readAdvice(): Map<string, string> {
  const files = SOURCES.flatMap(listSourceFiles).filter((path) => !path.includes('/failover'));
  const sources = files.map(
    (path) =>
      [
        path,
        read(path)
          .replace(new RegExp(TYPED_STEP, 'g'), '')
          .replace(/^\s*(?:\/\/|\/?\*|(?:pattern: )?\/\S).*$/gm, ''),
      ] as const,
  );
  const sections = read('deploy/RUNBOOK.md')
    .split(/^(?=#{2,3} )/m)
    .map((text) => [`runbook: ${/^#+ (.*)/.exec(text)?.[1]}`, text] as const);
  const pages = ['PROFILES', 'DIAGNOSE', 'MONITORING', 'LIMITS', 'CUSTOM-PROFILES'].map(
    (name) => [`deploy/${name}.md`, read(`deploy/${name}.md`)] as const,
  );
  return new Map([...sources, ...sections, ...pages]);
}

function findRiskySteps(advice: string): string[] {
  const text = HARMLESS_PHRASES.reduce(
    (rest, phrase) => rest.replaceAll(phrase, ''),
    advice.replace(/[`*]/g, '').replace(/\s+/g, ' '),
  );
  return [...text.matchAll(RISKY_STEP)]
    .filter(({ index }) => !PROHIBITION.test(text.slice(Math.max(0, index - 80), index)))
    .map(([words]) => words);
}

const FOUND = [...readAdvice()].flatMap(([place, text]) =>
  findRiskySteps(text).map((words) => ({ place, words })),
);

test('every risky step in untyped text is listed beside the test that runs it', () => {
  const unlisted = FOUND.filter(
    ({ place, words }) =>
      !TESTED_STEPS.some(({ step, printedIn }) => printedIn.includes(place) && step.test(words)),
  );
  assert.deepEqual(
    unlisted.map(({ place, words }) => `${place}: ${words}`),
    [],
    "run the step in a lab test or a drill and list it here, or link to the system's own procedure",
  );
});

test('every listed step is still printed, and its tests still run it', () => {
  for (const { step, printedIn, runBy } of TESTED_STEPS) {
    for (const place of printedIn)
      assert.ok(
        FOUND.some((one) => one.place === place && step.test(one.words)),
        `${place} no longer has ${step}`,
      );
    for (const [file, text] of Object.entries(runBy))
      assert.ok(removeComments(read(file)).includes(text), `${file} no longer has ${text}`);
  }
});

test('the search finds the steps that have lost writes on real servers, and no prohibition', () => {
  for (const advice of [
    "Run kafka-storage.sh format with the cluster's ID, and restart the pod.",
    "The last resort is the node tool's unsafe-bootstrap, which can lose data.",
    'Move only the segment that its log names to a backup folder.',
    'If no other member has its data, restore a backup instead.',
    'Reset one node at a time.',
    'Do not restart it. Remove a peer (`nats server raft peer-remove`) only if it is lost.',
  ])
    assert.equal(findRiskySteps(advice).length, 1, advice);
  assert.deepEqual(findRiskySteps('Do not format a controller. Never delete a volume.'), []);
});

test("each system's section of the runbook links to the procedure that its profile names", () => {
  const advice = readAdvice();
  for (const { name, advice: own } of PROFILES.values()) {
    if (own.recoveryGuide !== undefined)
      assert.ok(advice.get(`runbook: ${name}`)?.includes(`(${own.recoveryGuide})`), name);
  }
});

test('every rebuild links to a procedure for the cases that its steps do not cover', async () => {
  const files = listSourceFiles('src/systems').filter((path) => path.endsWith('/guides.ts'));
  const modules: Record<string, Record<string, string>>[] = await Promise.all(
    files.map((path) => import(join(ROOT, path))),
  );
  const guides = modules.flatMap(Object.values).flatMap(Object.values);
  const rebuilds = REMEDY_CATALOGUE.filter(({ steps }) => hasAction(steps, 'protect-copies'));
  assert.ok(rebuilds.length > 10);
  for (const { system, code, steps } of rebuilds) {
    const text = joinSentences(steps.filter(({ action }) => action === 'follow-guide'));
    assert.ok(
      guides.some((url) => text.includes(url)),
      `${system} ${code}`,
    );
  }
});
