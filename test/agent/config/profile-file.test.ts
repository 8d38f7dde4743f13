import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { readProfileFile } from '../../../src/agent/config/profile-file.ts';
import { getBuiltInProfile } from '../../../src/agent/config/profile-names.ts';
import { formatProfileYaml } from '../../../src/cli/profiles/profiles.ts';
import { UsageError } from '../../../src/common/input/usage-error.ts';
import { buildProfileJsonSchema } from '../../../src/common/model/profile-schema.ts';
import { VOLUME_REPAIR_HINT } from '../../../src/common/problems/steps.ts';
import { PROFILES_WITH_LOGS } from '../../../src/systems/logs.ts';
import { invoke } from './invocation.ts';

const validate = new Ajv2020({ allErrors: true }).compile(buildProfileJsonSchema() as object);

for (const [name, profile] of PROFILES_WITH_LOGS) {
  test(`${name}, printed and read again, is the same profile`, () => {
    const text = formatProfileYaml(getBuiltInProfile(name));
    assert.deepEqual(readProfileFile('own.yaml', text), profile);
    assert.match(text, /--profile-file/);
  });

  test(`${name} conforms to the published schema`, () => {
    assert.equal(validate(profile), true, JSON.stringify(validate.errors));
  });
}

for (const name of ['zookeeper', 'rabbitmq', 'etcd'] as const) {
  test(`reads ${name} in the legacy profile format`, () => {
    const file = new URL(`../../fixtures/profiles/old-form-${name}.yaml`, import.meta.url);
    const read = readProfileFile('old.yaml', readFileSync(file, 'utf8'));
    const { advice, status, logs, rolloutCheckedAgainst, ...now } =
      PROFILES_WITH_LOGS.get(name) ?? assert.fail(`no ${name}`);
    const { discardData, ...inherited } = advice;
    assert.deepEqual(read, {
      ...now,
      ...(name === 'zookeeper' ? { status } : {}),
      ready: read.ready,
      checkedAgainst: null,
      ports: now.ports.map((port) => ({ ...port, heartbeat: null })),
      advice: {
        ...inherited,
        memberListChanges: null,
        resolvesNames: null,
        staleAddress: null,
        givesUp: null,
        withoutQuorum: 'Writes and consistent reads fail.',
      },
    });
  });
}

function readChangedProfile(name: string, changes: object) {
  return readProfileFile('own.yaml', JSON.stringify({ ...getBuiltInProfile(name), ...changes }));
}

test('a missing dataCheck follows from the advice and from the status', () => {
  const { advice } = getBuiltInProfile('etcd');
  for (const [name, changes, expected] of [
    ['etcd', {}, 'vote'],
    ['elasticsearch', { advice }, 'status'],
    ['redis-cluster', {}, 'status'],
    ['elasticsearch', {}, 'none'],
  ] as const) {
    const { dataCheck } = readChangedProfile(name, { ...changes, dataCheck: undefined });
    assert.equal(dataCheck, expected, name);
  }
});

test('blocksWrites becomes a refusal, unless the rule names one', () => {
  const { status } = getBuiltInProfile('etcd');
  const rule = { when: {}, warning: 'it is full' };
  const rules = [
    { ...rule, blocksWrites: true },
    { ...rule, blocksWrites: true, refusal: 'database-full' },
    { ...rule, blocksWrites: false },
  ];
  assert.deepEqual(readChangedProfile('etcd', { status: { ...status, rules } }).status, {
    ...status,
    rules: [{ ...rule, refusal: 'writes-refused' }, { ...rule, refusal: 'database-full' }, rule],
  });
});

test('the hint for volumes implies changesData, unless the signature sets that key', () => {
  const remedy = `Rename the lock file. ${VOLUME_REPAIR_HINT.text}`;
  const signature = { code: 'custom', pattern: 'x', title: 'x', cause: 'x', remedy };
  const signatures = [
    signature,
    { ...signature, changesData: false },
    { ...signature, remedy: 'Wait.' },
  ];
  const { logs } = readChangedProfile('etcd', { logs: { signatures } });
  assert.deepEqual(
    logs?.signatures.map(({ changesData }) => changesData),
    [true, false, undefined],
  );
});

test('reports errors in the legacy profile format', () => {
  const file = new URL('../../fixtures/profiles/old-form-etcd.yaml', import.meta.url);
  const text = readFileSync(file, 'utf8');
  for (const [before, after, refusal] of [
    [
      /perPair:\n +least: 1\n +usual: 2/,
      'perPair: null',
      'ports[1].links.perPair is missing, and must be a mapping of connection counts, such as {least: 1, usual: 1}; add it, or check its indentation',
    ],
    [
      'links: mesh-both-ways',
      'links: both-ways',
      'ports[1].links.kind: the connection topology must be one of: clients, hub, pairwise, short-lived',
    ],
  ] as const) {
    const changed = text.replace(before, after);
    assert.notEqual(changed, text);
    assert.throws(
      () => readProfileFile('old.yaml', changed),
      new UsageError(`old.yaml: ${refusal}`),
    );
  }
});

test('the published schema does not require fields that have a default', () => {
  const { advice, ...etcd } = PROFILES_WITH_LOGS.get('etcd') ?? assert.fail('no etcd');
  const { listenEverywhere, memberList, keepalive } = advice;
  const { checkedAgainst: _, ...least } = etcd;
  const file = { ...least, advice: { listenEverywhere, memberList, keepalive } };
  assert.equal(validate(file), true, JSON.stringify(validate.errors));
  assert.equal(readProfileFile('own.yaml', JSON.stringify(file)).checkedAgainst, null);
});

test('reads the keys bearsMs and ownWord of earlier releases', () => {
  const text = `${ETCD.replace('timeoutMs:', 'bearsMs:')}ownWord: null\n`;
  assert.match(text, /bearsMs: 5000/);
  assert.deepEqual(readProfileFile('own.yaml', text), readProfileFile('own.yaml', ETCD));
});

test('rejects ownWord in a profile without a client port', () => {
  const text = formatProfileYaml({
    ...(PROFILES_WITH_LOGS.get('rabbitmq') ?? assert.fail('no rabbitmq')),
  })
    .replace('kind: clients', 'kind: short-lived')
    .concat('ownWord: srvr\n');
  assert.throws(
    () => readProfileFile('own.yaml', text),
    new UsageError(
      'own.yaml: ownWord: srvr is a status command that requires a client port; add a port whose links.kind is clients, or remove ownWord',
    ),
  );
});

const ETCD = formatProfileYaml(PROFILES_WITH_LOGS.get('etcd') ?? assert.fail('no etcd'));
const ZOOKEEPER = formatProfileYaml(
  PROFILES_WITH_LOGS.get('zookeeper') ?? assert.fail('no zookeeper'),
);

/** Changes that make a valid profile invalid, each with the expected error. */
const REFUSALS: readonly (readonly [string, string | RegExp, string, string])[] = [
  [
    ETCD,
    'name: etcd',
    'name: Etcd',
    'name: must start with a letter and consist of at most 31 lowercase letters, digits and dashes',
  ],
  [ETCD, 'title: etcd', 'title: 7', 'title: must be a string'],
  [
    ETCD,
    'title: etcd\n',
    '',
    'title is missing, and must be a string; add it, or check its indentation',
  ],
  [ETCD, '- 2380', '- 23800000', 'ports[1].ports[0]: must be a port number from 1 to 65535'],
  [ETCD, '- 2380', '- peer', 'ports[1].ports[0]: must be a port number'],
  [
    ETCD,
    '- 2380',
    '- 2379',
    'port 2379 cannot be both client and peer; use a different port number for each',
  ],
  [
    ETCD,
    'kind: pairwise',
    'kind: mash',
    'ports[1].links.kind: the connection topology must be one of: clients, hub, pairwise, short-lived',
  ],
  [
    ETCD,
    /kind: pairwise\n +bothWays: true/,
    'kind: hub',
    'quorum.port: the port peer has links.kind hub, but quorum.kind pairwise requires links.kind pairwise',
  ],
  [
    ETCD,
    'listens: every-member',
    'listens: all',
    'ports[0].listens: must be one of: every-member, voters, leader, optional',
  ],
  [
    ETCD,
    'kind: clients',
    '{ kind: clients, perPair: {least: 1, usual: 1} }',
    'ports[0].links has an unknown key "perPair"; remove it, or see "quorum-probe schema profile" for the keys',
  ],
  [
    ETCD,
    /perPair:\n +least: 1\n +usual: 2/,
    'perPair: null',
    'ports[1].links.perPair: must be a mapping of connection counts, such as {least: 1, usual: 1}',
  ],
  [ETCD, 'name: etcd', 'name: etcd\nownWord: ruok', 'ownWord: must be one of: srvr'],
  [ETCD, 'least: 1', 'least: 0', 'ports[1].links.perPair.least: must be at least 1'],
  [
    ETCD,
    'least: 1',
    'least: 3',
    'ports[1].links.perPair: the value of "usual" must be greater than or equal to the value of "least"',
  ],
  [
    ETCD,
    'everyMs: 1667',
    'everyMs: 1667ms',
    'ports[1].heartbeat.everyMs: must be a whole number of milliseconds',
  ],
  [ETCD, 'mayBeIdleCut: false', 'mayBeIdleCut: no', 'ports[1].mayBeIdleCut: must be true or false'],
  [
    ETCD,
    /(?<=quorum:\n +)kind: pairwise/,
    'kind: star',
    'quorum has an unknown key "voters"; remove it, or see "quorum-probe schema profile" for the keys',
  ],
  [
    ETCD,
    /(?<=quorum:\n +)kind: pairwise/,
    'kind: ring',
    'quorum.kind: the kind of quorum rule must be one of: hub, star, pairwise, gossip, none',
  ],
  [ETCD, 'port: peer', 'port: per', 'quorum.port: no port has the role "per"; did you mean peer?'],
  [ETCD, 'voters: fixed', 'voters: all', 'quorum.voters: must be one of: fixed, moving'],
  [ETCD, 'role: peer', 'role: client', 'ports: two entries have the role "client"; rename one'],
  [
    ETCD,
    'title: client port',
    'titel: client port',
    'ports[0].title is missing, and must be a string; add it, or check its indentation',
  ],
  [
    ETCD,
    'name: etcd',
    'name: etcd\nport: 4',
    'the profile has an unknown key "port"; remove it, or see "quorum-probe schema profile" for the keys',
  ],
  [
    ZOOKEEPER,
    'election: election',
    'election: client',
    'quorum.election: the port client has links.kind clients, but quorum.kind hub requires links.kind pairwise',
  ],
  [
    ETCD,
    /^[\s\S]*$/,
    '- a list',
    'the profile: must be a mapping with the keys name, title, ports, quorum, advice and ready',
  ],
  [
    ETCD,
    'name: etcd',
    'name: etcd\nname: twice',
    'not valid YAML: Map keys must be unique at line 4, column 1',
  ],
];

for (const [good, part, replacement, complaint] of REFUSALS) {
  test(`refused: ${complaint}`, () => {
    const text = good.replace(part, replacement);
    assert.notEqual(text, good);
    assert.throws(
      () => readProfileFile('own.yaml', text),
      (error) => error instanceof UsageError && error.message === `own.yaml: ${complaint}`,
    );
  });
}

test('applies --ports to a custom profile', async () => {
  const invocation = await invoke({
    argv: ['scan', '--profile-file=own.yaml', '--ports=peer=2480'],
    file: ETCD.replace('name: etcd', 'name: my-etcd'),
  });
  assert.equal(invocation.kind, 'scan');
  if (invocation.kind !== 'scan') return;
  const { profile } = invocation.settings.evaluation;
  assert.equal(profile.name, 'my-etcd');
  assert.deepEqual(
    profile.ports.map(({ ports }) => ports),
    [[2379], [2480]],
  );
});

test('a profile by name and one by file exclude each other; a flag outranks the environment', async () => {
  assert.deepEqual(
    await invoke({ argv: ['--profile=etcd', '--profile-file=own.yaml'], file: ETCD }),
    {
      kind: 'refused',
      problem: '--profile and --profile-file are mutually exclusive; set only one of them',
    },
  );
  const invocation = await invoke({
    argv: ['--profile=rabbitmq'],
    environment: { QUORUM_PROBE_PROFILE_FILE: 'own.yaml' },
    file: ETCD,
  });
  assert.equal(
    invocation.kind === 'serve' && invocation.settings.evaluation.profile.name,
    'rabbitmq',
  );
});

test('names the option if the profile file cannot be read', async () => {
  assert.deepEqual(await invoke({ argv: ['--profile-file=nowhere'] }), {
    kind: 'refused',
    problem:
      '--profile-file: cannot read "nowhere": there is no such file; specify a readable YAML file',
  });
});

test('a missing key is called missing, and a no-break space is named as a possible cause', () => {
  const file = new URL('../../fixtures/profiles/old-form-etcd.yaml', import.meta.url);
  const text = readFileSync(file, 'utf8');
  const read = (edited: string) => () => readProfileFile('p.yaml', edited);
  assert.throws(read(text.replace(/^title:.*\n/m, '')), /p\.yaml: title is missing/);
  assert.throws(read(text.replace(/^title:/m, 'title\u00a0:')), /no-break space/);
  assert.throws(read(text.replace(/^title:.*/m, 'title: 5')), /title: must be a string/);
});
