import assert from 'node:assert/strict';
import { after, describe } from 'node:test';
import { type Deployment, deploy } from '../acceptance/deployment.ts';
import {
  installWithFailover,
  installWithoutLogin,
  installWithPrintedCommands,
  measureRollingUpdate,
  restartAsPrinted,
} from '../acceptance/methods.ts';
import { SETUPS } from '../acceptance/setups.ts';
import { clusterCase } from '../harness/case.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';

/** Each method also runs alone. The first two come first, because they need pods without a sidecar. */
const METHODS = [
  { name: 'rolling-update', title: 'a plain rolling update finishes', run: measureRollingUpdate },
  { name: 'no-login', title: 'rollout without a login loses no write', run: installWithoutLogin },
  { name: 'failover', title: 'rollout --failover loses no write', run: installWithFailover },
  {
    name: 'printed-command',
    title: 'the command that rollout prints loses no write',
    run: installWithPrintedCommands,
    needsPrintedFailover: true,
  },
  {
    name: 'restart',
    title: "the manual's restart loses no write",
    run: restartAsPrinted,
    needsPrintedFailover: true,
  },
];

/** Returns the items that an environment variable lists, or all of them if it is not set. */
function select<Item extends { readonly name: string }>(
  items: readonly Item[],
  variable: string,
): Item[] {
  const known = items.map(({ name }) => name);
  const wanted = process.env[variable]?.split(',') ?? known;
  for (const name of wanted)
    assert.ok(
      known.includes(name),
      `${variable} contains "${name}": choose from ${known.join(', ')}`,
    );
  return items.filter(({ name }) => wanted.includes(name));
}

for (const setup of select(SETUPS, 'QUORUM_CLUSTER_SETUPS')) {
  describe(setup.name, () => {
    let namespace: string | undefined;
    let deployment: Promise<Deployment> | undefined;
    after(async () => {
      if (namespace !== undefined) await dropNamespace(namespace);
    });

    for (const { name, title, run, needsPrintedFailover } of select(
      METHODS,
      'QUORUM_CLUSTER_METHODS',
    )) {
      if (needsPrintedFailover && !setup.printsFailover) continue;
      const isQuick = setup.name === 'redis-cluster-in-memory' && name === 'failover';
      clusterCase(isQuick ? 'quick' : 'whole', `${setup.name}: ${title}`, async () => {
        namespace ??= await makeNamespace(setup.name, 'privileged');
        deployment ??= deploy(setup, namespace);
        return await run(await deployment);
      });
    }
  });
}
