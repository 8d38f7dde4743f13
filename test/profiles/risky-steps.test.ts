// A step that discards data, or that forces an election or a membership, may be printed only if a test runs it
// on that system's real server. This file finds such steps by their words, so add the words of a new kind of step.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { PROFILES } from '../../src/profiles/index.ts';
import { GUIDES } from '../../src/profiles/recovery-guides.ts';

const ROOT = join(import.meta.dirname, '../..');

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

const DRILLS = 'test/cluster/drills/majority-incidents.ts';
const REDIS_REPAIRS = 'test/lab/scenarios/redis-repairs.long.test.ts';

const TESTED_STEPS: readonly TestedStep[] = [
  {
    step: /^move version-2/i,
    printedIn: [
      'src/profiles/zookeeper.ts',
      'src/profiles/logs/zookeeper.ts',
      'runbook: data-diverged',
      'runbook: ran-standalone',
    ],
    runBy: {
      [DRILLS]: "moveToBackup(deployment, pod, 'version-2')",
      'test/cluster/scenarios/rollout-faults.test.ts': '/data/version-2.standalone',
    },
  },
  // Only a profile with `discardData` gets this step. The drill starts such a member without a quorum.
  {
    step: /^bind one new volume/,
    printedIn: ['src/cli/inspection/analyze/fit-remedies.ts'],
    runBy: { [DRILLS]: "moveToBackup(deployment, pod, 'version-2')" },
  },
  {
    step: /^Move the data directory|member remove|state=existing/,
    printedIn: ['src/profiles/logs/etcd.ts'],
    runBy: { [DRILLS]: 'ETCD_INITIAL_CLUSTER_STATE=existing' },
  },
  {
    step: /^move \$\{files\}|^promote its replica with|^cluster failover|^redis-check-aof/i,
    printedIn: ['src/profiles/logs/redis.ts', 'runbook: redis-cluster'],
    runBy: {
      [DRILLS]: "moveToBackup(deployment, pod, 'appendonlydir')",
      [REDIS_REPAIRS]: "for (const mode of ['FORCE', 'TAKEOVER'])",
    },
  },
  {
    step: /^cluster fix/,
    printedIn: ['src/problems/cause-remedies.ts', 'runbook: slot-migration-open'],
    runBy: { [REDIS_REPAIRS]: "'--cluster', 'fix'" },
  },
  {
    step: /^cluster create/,
    printedIn: [
      'src/profiles/redis-cluster.ts',
      'src/problems/cause-remedies.ts',
      'runbook: cluster-not-created',
      'deploy/PROFILES.md',
    ],
    runBy: { 'test/lab/systems/redis/redis.ts': "'--cluster', 'create'" },
  },
  {
    step: /REPLICAOF|SENTINEL REMOVE/,
    printedIn: [
      'src/profiles/redis-sentinel.ts',
      'runbook: QuorumTwoLeaders',
      'runbook: primary-lost',
    ],
    runBy: { [REDIS_REPAIRS]: 'await monitor(other, kept.pod.address)' },
  },
  {
    step: /^CLUSTER REPLICATE/,
    printedIn: ['src/profiles/redis-cluster.ts'],
    runBy: { 'test/lab/scenarios/redis-moved-pods.long.test.ts': "{ 'MASTER-ID': id }" },
  },
  {
    step: /SENTINEL RESET/,
    printedIn: ['src/profiles/redis-sentinel.ts', 'runbook: former-voters'],
    runBy: { 'test/lab/accuracy/outages/redis-roles.ts': "'SENTINEL RESET lab'" },
  },
  {
    step: /ignorereplayerrors/,
    printedIn: ['src/profiles/logs/cassandra.ts'],
    runBy: { 'test/lab/scenarios/cassandra-repair.fetched.test.ts': 'jvmOptions = [option]' },
  },
  {
    step: /initial_master_nodes/,
    printedIn: ['src/profiles/logs/elasticsearch.ts'],
    runBy: { 'test/lab/systems/elasticsearch/elasticsearch.ts': 'cluster.initial_master_nodes' },
  },
];

/** These phrases have the words of a risky step, but they discard and force nothing. */
const HARMLESS_PHRASES = [
  'restore a snapshot into a new cluster',
  'Register a new member with etcdctl member add before you start it',
  'Move only that empty file to a backup folder',
  'print each copy with zkTxnLogToolkit.sh',
  'delete only the claims that are Pending',
  'its replicas then delete their keys',
  // Without an option, the command waits until the replica has all writes of its running master.
  'run CLUSTER FAILOVER on',
];

/** The files that contain advice. The handovers of `rollout` are steps of the program, and have their own tests. */
const SOURCES = [
  'src/profiles',
  'src/problems',
  'src/report',
  'src/cli/inspection',
  'src/cli/rollout/refusal-remedies.ts',
  'src/cli/rollout/state.ts',
  'deploy/generate/prometheus',
];

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

function listSourceFiles(path: string): string[] {
  if (path.endsWith('.ts')) return [path];
  return readdirSync(join(ROOT, path), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `${path}/${name}`);
}

/** Returns the text of each place that gives advice. Comments and patterns are not advice. */
function readAdvice(): Map<string, string> {
  const sources = SOURCES.flatMap(listSourceFiles).map(
    (path) => [path, read(path).replace(/^\s*(?:\/\/|\/?\*|(?:pattern: )?\/\S).*$/gm, '')] as const,
  );
  const sections = read('deploy/RUNBOOK.md')
    .split(/^(?=#{2,3} )/m)
    .map((text) => [`runbook: ${/^#+ (.*)/.exec(text)?.[1]}`, text] as const);
  const pages = ['PROFILES', 'DIAGNOSE', 'MONITORING', 'CUSTOM-PROFILES'].map(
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

test('every risky step is listed beside the test that runs it', () => {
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
      assert.ok(read(file).includes(text), `${file} no longer has ${text}`);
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

test('every rebuild links to a procedure for the cases that its steps do not cover', () => {
  const guides: readonly string[] = Object.values(GUIDES);
  for (const { name, logs } of PROFILES.values()) {
    for (const { code, rebuild } of logs?.signatures ?? []) {
      if (rebuild === undefined) continue;
      assert.ok(
        guides.some((url) => rebuild.recovery.includes(url)),
        `${name} ${code}`,
      );
    }
  }
});
