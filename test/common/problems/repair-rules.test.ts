// Walks every remedy through every state, and checks the three rules that `selectSteps` promises.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProblemSteps } from '../../../src/cli/diagnose/problems/problem-steps.ts';
import { createGeneralState, type RepairState } from '../../../src/common/problems/repair-state.ts';
import { listPartitionSteps, selectDeletable } from '../../../src/common/problems/restart-steps.ts';
import { selectSteps } from '../../../src/common/problems/select-steps.ts';
import {
  getEffect,
  hasAction,
  joinSentences,
  type Step,
  type Steps,
} from '../../../src/common/problems/steps.ts';
import { PROFILES } from '../../../src/systems/index.ts';
import {
  type CatalogueEntry,
  createPod,
  LOST,
  PRESENT,
  REMEDY_CATALOGUE,
} from './remedy-catalogue.ts';

const ONE_STOPPED: RepairState = {
  ...LOST,
  affected: ['db-0'],
  withoutData: ['db-0'],
  stopped: ['db-1'],
  candidates: ['db-1', 'db-2'],
  pods: LOST.pods.with(1, createPod('db-1', 'stopped')),
};

const NONE_INTACT: RepairState = {
  ...LOST,
  intact: [],
  candidates: [],
  pods: LOST.pods.with(2, createPod('db-2', 'failing')),
};

const BASE_STATES: Readonly<Record<string, RepairState>> = {
  'a quorum': PRESENT,
  'a lost quorum': LOST,
  'an unknown quorum': { ...LOST, quorum: 'unknown' },
  'no intact member': NONE_INTACT,
  'a stopped member': ONE_STOPPED,
  'a stopped member of a system that replicates outside its quorum': {
    ...ONE_STOPPED,
    quorum: 'present',
    majority: null,
  },
  'failing members that still vote': {
    ...PRESENT,
    withoutData: [],
    pods: PRESENT.pods.map(({ name }) => createPod(name, 'voting')),
  },
};

const STATES = Object.entries(BASE_STATES).flatMap(([name, state]) => [
  [name, state] as const,
  [`${name}, without volumes`, { ...state, hasPersistentVolumes: false }] as const,
  [`${name}, suspected`, { ...state, isSuspected: true }] as const,
]);

function select(
  { code, steps, isSideUnknown = false }: CatalogueEntry,
  state: RepairState,
): Step[] {
  return selectSteps(steps, { ...state, code, isSideUnknown });
}

function walk(
  check: (steps: Steps, state: RepairState, label: string, entry: CatalogueEntry) => void,
): void {
  for (const entry of REMEDY_CATALOGUE)
    for (const [name, state] of STATES) {
      const steps = select(entry, state);
      check(
        steps,
        state,
        `${entry.system} ${entry.code} with ${name}: ${joinSentences(steps)}`,
        entry,
      );
    }
}

/** Takes the pods from the printed commands, and not from the field that the selection has set. */
function listDeletedPods(steps: Steps): string[] {
  return steps
    .flatMap(({ commands = [] }) => commands)
    .flatMap((command) => /^kubectl delete pod (\S+)/.exec(command)?.[1] ?? []);
}

const isRebuild = ({ steps }: CatalogueEntry) => hasAction(steps, 'protect-copies');
const findIndex = (steps: Steps, ...actions: Step['action'][]) =>
  steps.findIndex((step) => hasAction([step], ...actions));

test('every remedy has a step in every state, and no placeholder remains', () => {
  assert.ok(REMEDY_CATALOGUE.length > 300);
  walk((steps, _, label) => {
    assert.ok(steps.length > 0, label);
    assert.doesNotMatch(JSON.stringify(steps), /\{(?:pods?|target|container)\}/, label);
  });
});

test('rule 1: whatever preserves data precedes the first step that discards it', () => {
  let discarding = 0;
  walk((steps, state, label, entry) => {
    const first = steps.findIndex((step) => getEffect(step) === 'discards-data');
    if (first < 0) return;
    discarding++;
    assert.ok(!hasAction(steps.slice(first), 'back-up', 'return-members', 'compare'), label);
    if (!isRebuild(entry)) return;
    const before = steps.slice(0, first);
    if (state.quorum === 'lost') assert.ok(hasAction(before, 'back-up'), label);
    assert.ok(state.quorum !== 'lost' || state.intact.length > 0, label);
    const mayBeBehind = state.quorum === 'lost' || state.majority === null;
    for (const name of mayBeBehind ? state.stopped : [])
      assert.ok(
        before.some(({ action, text }) => action === 'return-members' && text.includes(name)),
        label,
      );
  });
  assert.ok(discarding > 100);
});

test('rule 1: without a quorum, a damaged log is compared before its member is emptied', () => {
  const damagedLogs = /^(?:corrupt-transaction-log|corrupt-data|corrupt-append-only-file)$/;
  const entries = REMEDY_CATALOGUE.filter(({ code }) => damagedLogs.test(code));
  assert.equal(entries.length, 4);
  for (const entry of entries) {
    const steps = select(entry, LOST);
    const at = findIndex(steps, 'compare');
    assert.ok(at >= 0 && at < findIndex(steps, 'force', 'discard-data'), entry.code);
    assert.match(steps[at]?.text ?? '', /stop here/);
    assert.match(steps[at]?.commands?.at(-1) ?? '', /verdict=stop/);
  }
});

test('rule 2: no command deletes a member that votes or that the repair keeps', () => {
  walk((steps, { pods, intact, quorum }, label) => {
    const voters = pods.filter(({ mayVote }) => mayVote).map(({ name }) => name);
    const kept = [...voters, ...(quorum === 'present' ? [] : intact)];
    assert.deepEqual(
      listDeletedPods(steps).filter((name) => kept.includes(name)),
      [],
      label,
    );
  });
});

test('rule 2: OnDelete precedes a change of the template, and its reversal comes last', () => {
  let changing = 0;
  walk((steps, { pods }, label) => {
    const change = findIndex(steps, 'change-template', 'change-setting');
    const commands = steps.flatMap((step) => step.commands ?? []);
    assert.equal(commands.includes('PAUSE'), commands.at(-1) === 'RESUME', label);
    if (change < 0 || pods.every(({ isDown }) => isDown)) return;
    changing++;
    assert.ok(
      steps.slice(0, change).some(({ commands: own }) => own?.includes('PAUSE')),
      label,
    );
  });
  assert.ok(changing > 100);
});

test('rule 2: the manual pauses a rolling update too', () => {
  for (const entry of REMEDY_CATALOGUE) {
    const steps = select(entry, createGeneralState(entry.code, 'any'));
    const change = findIndex(steps, 'change-template');
    if (change < 0) continue;
    assert.ok(hasAction(steps.slice(0, change), 'pause-updates'), entry.code);
    assert.equal(steps.at(-1)?.action, 'resume-updates', entry.code);
  }
});

test('a rolling update that waits at the only failing pod is not paused', () => {
  const entry = REMEDY_CATALOGUE.find(({ code }) => code === 'oom-killed') ?? assert.fail();
  const pods = PRESENT.pods.toReversed();
  const commands = (state: RepairState) =>
    select(entry, state).flatMap((step) => step.commands ?? []);
  assert.deepEqual(commands({ ...PRESENT, withoutData: [], pods }), [
    'kubectl delete pod db-1',
    'kubectl delete pod db-0',
  ]);
  assert.equal(commands({ ...PRESENT, withoutData: [] })[0], 'PAUSE');
});

test('rule 2: only one member starts without data', () => {
  walk((steps, { withoutData, hasPersistentVolumes }, label, entry) => {
    const emptied = [
      ...listDeletedPods(steps).filter(
        (name) => !hasPersistentVolumes || withoutData.includes(name),
      ),
      ...steps.flatMap((step) =>
        step.action === 'discard-data' ? (step.text.match(/db-\d/g) ?? []) : [],
      ),
    ];
    assert.ok(new Set(emptied).size <= 1, label);
    // The members that log a conflict may be the healthy side.
    if (entry.isSideUnknown && isRebuild(entry)) assert.deepEqual(emptied, [], label);
  });
});

test('rule 2: a step that discards data names no group of members', () => {
  const group =
    /\b(?:all|every|each|both|others?|remaining)(?: \w+)? (?:member|pod|node|server|replica|volume)s?\b|\bthe others\b/i;
  for (const { code, steps } of REMEDY_CATALOGUE)
    for (const step of steps)
      if (getEffect(step) === 'discards-data') assert.doesNotMatch(step.text, group, code);
});

test("etcd's repair changes nothing while another member is known to fail", () => {
  const entry = REMEDY_CATALOGUE.find(({ code }) => code === 'corrupt-data') ?? assert.fail();
  const alone = { ...PRESENT, affected: ['db-0'], withoutData: ['db-0'] };
  for (const state of [PRESENT, { ...alone, stopped: ['db-1'] }]) {
    const steps = select(entry, state);
    assert.ok(steps.every((step) => getEffect(step) === 'none'));
    assert.match(steps.at(-1)?.text ?? '', /runtime-configuration.* db-1 does not work/);
  }
  const steps = select(entry, alone);
  assert.ok(findIndex(steps, 'check-members') < findIndex(steps, 'change-template'));
  assert.ok(hasAction(steps, 'force'));
});

test('rule 3: a restart of named pods follows each change that is read at startup', () => {
  walk((steps, _, label, { code }) => {
    const change = steps.findLastIndex((step) =>
      hasAction([step], 'change-template', 'change-setting'),
    );
    if (change < 0) return;
    const restart = steps.slice(change).find((step) => getEffect(step) === 'restart');
    // The finders of these codes name the pods, because those are not the affected members.
    const isNamedByFinder = code === 'ordered-start-deadlock' || code === 'voter-lists-differ';
    assert.match(restart?.text ?? '', isNamedByFinder ? /./ : /db-0|the faulty member/, label);
  });
});

test('rule 3: a remedy that replaces a Secret, a password or a certificate is typed as such a change', () => {
  const changesCredential =
    /\b(?:give|set|issue|reissue|renew|restore)\b[^.]*\b(?:Secret|JAAS|requirepass|certificates?|cookie from|props\.key|original key)\b/i;
  const matching = REMEDY_CATALOGUE.flatMap(({ code, steps }) =>
    steps
      .filter(({ text }) => changesCredential.test(text))
      .map(({ action }) => ({ code, action })),
  );
  assert.ok(matching.length >= 5);
  assert.deepEqual(
    matching.filter(({ action }) => action !== 'change-setting'),
    [],
  );
});

const PRESUPPOSES_QUORUM =
  /(?:check|until|if) (?:that )?(?:the|they)\b[^.]* have a quorum(?! without it, or)|The other members have a quorum\.|can tolerate a failure|quorum-probe rollout|member (?:remove|add)\b|alarm disarm|FAILOVER FORCE/i;

test('without a quorum, no step presupposes one', () => {
  // The step that resumes the updates says itself to wait for a healthy ensemble.
  const isDeferred = ({ action, text }: Step): boolean =>
    action === 'resume-updates' && text.startsWith('When diagnose reports a healthy ensemble,');
  const entries = REMEDY_CATALOGUE.filter((entry) =>
    PRESUPPOSES_QUORUM.test(joinSentences(select(entry, LOST).filter((step) => !isDeferred(step)))),
  );
  // This remedy is about the quorum of another ensemble.
  assert.deepEqual(
    entries.map(({ code }) => code),
    ['zookeeper-unreachable'],
  );
});

test('with a quorum, no step is one that only a lost quorum needs', () => {
  for (const entry of REMEDY_CATALOGUE.filter(isRebuild))
    assert.doesNotMatch(
      joinSentences(select(entry, PRESENT)),
      /TAKEOVER|without a quorum/i,
      entry.code,
    );
});

test("without an intact member, a rebuild empties none and names the system's own procedure", () => {
  for (const entry of REMEDY_CATALOGUE.filter(isRebuild)) {
    const steps = select(entry, NONE_INTACT);
    assert.match(joinSentences(steps), /so empty no(?:ne of them| member).*https:/, entry.code);
    assert.ok(
      steps.every((step) => getEffect(step) === 'none'),
      entry.code,
    );
  }
});

test("a rebuild without steps of its own prints the backup and the system's procedure in every state", () => {
  walk((steps, _, label, entry) => {
    if (!isRebuild(entry) || hasAction(entry.steps, 'discard-data')) return;
    assert.match(joinSentences(steps), /[Bb]ack up every volume.*https:/, label);
  });
});

test('if the quorum is unknown, the steps that depend on it say so', () => {
  const entry = REMEDY_CATALOGUE.find(({ code }) => code === 'corrupt-data') ?? assert.fail();
  assert.match(
    joinSentences(select(entry, { ...LOST, quorum: 'unknown' })),
    /^Check that the other members have a quorum.*Without a quorum: Copy.*With a quorum: Register db-0/,
  );
});

test('without volumes, a remedy protects the data, and keeps no member running that it restarts', () => {
  const entry = REMEDY_CATALOGUE.find(({ code }) => code === 'sasl-failed') ?? assert.fail();
  for (const [intact, protection] of [
    [['db-0', 'db-1', 'db-2'], /back it up first, and keep db-2 running/],
    [['db-0', 'db-1'], /copy it out of the pods before you delete one/],
  ] as const) {
    const steps = select(entry, { ...LOST, intact, hasPersistentVolumes: false });
    assert.match(steps[0]?.text ?? '', protection);
    assert.match(joinSentences(steps), /restart only the server's container in db-0 and db-1/);
    assert.deepEqual(listDeletedPods(steps), []);
  }
});

test('without a quorum and volumes, a pod that has run is deleted only if an empty member can rejoin', () => {
  const failing = createPod('db-0', 'failing');
  const count = (canStartEmpty: boolean, hasStarted: boolean) =>
    selectDeletable([{ ...failing, hasStarted }], {
      ...LOST,
      hasPersistentVolumes: false,
      canStartEmpty,
    }).length;
  assert.deepEqual([count(true, true), count(false, true), count(false, false)], [1, 0, 1]);
});

test("every profile's advice on old addresses survives in every state in which it can work", () => {
  for (const { name, advice } of PROFILES.values()) {
    const { staleAddress } = advice;
    if (!staleAddress) continue;
    const code = 'stale-peer-address';
    const current = REMEDY_CATALOGUE.find((one) => one.system === name && one.code === code);
    // The sidecars of earlier releases send only text.
    const earlier = readProblemSteps(
      { code, cause: '', remedy: `Restart the server. ${staleAddress}` },
      advice,
    );
    for (const steps of [current?.steps ?? [], earlier])
      for (const [label, state] of STATES)
        assert.equal(
          joinSentences(selectSteps(steps, state)).includes(staleAddress),
          name !== 'etcd' || state.quorum !== 'lost',
          `${name} with ${label}`,
        );
  }
});

test('a suspected cause that needs a confirmation changes nothing', () => {
  for (const entry of REMEDY_CATALOGUE) {
    const steps = select(entry, { ...PRESENT, confirmation: 'Read the log.' });
    assert.ok(
      steps.every((step) => getEffect(step) === 'none'),
      entry.code,
    );
  }
});

test('no partition is set after OnDelete, because that patch would start the rolling update again', () => {
  const rollingUpdate = {
    pauseCommand: 'PAUSE',
    resumeCommand: 'RESUME',
    partitionCommand: 'PARTITION',
    hasOwner: false,
  };
  const entry = REMEDY_CATALOGUE.find(({ code }) => code === 'oom-killed') ?? assert.fail();
  const listPatches = (steps: Steps, state: RepairState) =>
    selectSteps(steps, { ...state, rollingUpdate }).flatMap(({ commands = [] }) =>
      commands.filter((one) => !one.startsWith('kubectl')),
    );
  const withPartition = [...listPartitionSteps({ ...LOST, rollingUpdate }), ...entry.steps];
  assert.deepEqual(listPatches(withPartition, LOST), ['PAUSE', 'RESUME']);
  assert.deepEqual(
    listPatches(entry.steps, { ...PRESENT, withoutData: [], pods: PRESENT.pods.toReversed() }),
    ['PARTITION'],
  );
});
