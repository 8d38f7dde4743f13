import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { selectSteps } from '../../src/common/problems/select-steps.ts';
import { CLICKHOUSE_KEEPER_GUIDES } from '../../src/systems/clickhouse-keeper/guides.ts';
import { CONSUL_GUIDES } from '../../src/systems/consul/guides.ts';
import { ELASTICSEARCH_GUIDES } from '../../src/systems/elasticsearch/guides.ts';
import { ETCD_GUIDES } from '../../src/systems/etcd/guides.ts';
import { GALERA_GUIDES } from '../../src/systems/galera/guides.ts';
import { PROFILES } from '../../src/systems/index.ts';
import { NATS_GUIDES } from '../../src/systems/nats/guides.ts';
import { VAULT_GUIDES } from '../../src/systems/vault/guides.ts';
import { PRESENT, REMEDY_CATALOGUE } from '../common/problems/remedy-catalogue.ts';

/** Applied to the losing side of a split brain, these procedures would make that side a cluster again. */
const FORCING_GUIDES: readonly string[] = [
  CLICKHOUSE_KEEPER_GUIDES.recovery,
  CONSUL_GUIDES.recovery,
  ELASTICSEARCH_GUIDES.nodeTool,
  ETCD_GUIDES.recovery,
  GALERA_GUIDES.bootstrap,
  NATS_GUIDES.rescue,
  VAULT_GUIDES.recovery,
];

test('the guide for replacing a member forces no quorum, and the runbook links to it', () => {
  const sections = readFileSync(join(import.meta.dirname, '../../deploy/RUNBOOK.md'), 'utf8').split(
    /^### /m,
  );
  for (const { name, advice } of PROFILES.values()) {
    if (advice.recoveryGuide === undefined) continue;
    const guide = advice.replacementGuide ?? assert.fail(`${name} has no guide for one member`);
    assert.ok(!FORCING_GUIDES.includes(guide), name);
    assert.ok(sections.find((text) => text.startsWith(`${name}\n`))?.includes(`(${guide})`), name);
  }
});

test("Cassandra's option for a corrupt commit log reaches only the damaged pod, and is removed again", () => {
  const { steps } =
    REMEDY_CATALOGUE.find(({ code }) => code === 'corrupt-commit-log') ?? assert.fail();
  const selected = selectSteps(steps, { ...PRESENT, affected: ['db-0'], withoutData: [] });
  assert.deepEqual(
    selected.slice(2).flatMap(({ action, commands }) => commands ?? action),
    [
      'PAUSE',
      'change-template',
      'kubectl delete pod db-0',
      'change-template',
      'restart',
      'configure',
      'RESUME',
    ],
  );
});
