/** Scenarios with observers, reconfiguration, and members whose identity is wrong. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '../../../../support/eventually.ts';
import type { Member } from '../../harness/members.ts';
import type { Place } from '../../harness/system.ts';
import { connectToMember } from '../../systems/zookeeper/client.ts';
import { encodeReconfig } from '../../systems/zookeeper/jute.ts';
import { createJaasFile, createKeyStore } from '../../systems/zookeeper/quorum-security.ts';
import { NETWORK_CAUSES } from '../causes/grades.ts';
import type { Lab, Scenario } from '../types.ts';
import {
  formatServerLine,
  type Roles,
  startMembers,
  startZooKeeper,
  useConfigFile,
  type ZooKeeperOptions,
} from './ensemble.ts';

export const RECONFIGURABLE = ['reconfigEnabled=true', 'standaloneEnabled=false', 'skipACL=yes'];

export const MEMBERSHIP_SCENARIOS: Readonly<Record<string, Scenario>> = {
  observer: (lab) => runWithObserver(lab, {}),
  'observer-master': (lab) =>
    runWithObserver(lab, {
      configuration: ['observerMasterPort=2191'],
      buildProbeArguments: useConfigFile,
    }),
  'reconfig-members': (lab) => replaceFollowers(lab, () => []),
  'reconfig-file': (lab) => replaceFollowers(lab, useConfigFile),
  'reconfig-dynamic': (lab) =>
    replaceFollowers(lab, (member) => [`--members-file=${findDynamicFile(member)}`]),
  async standalone(lab) {
    const members = await startMembers(lab, { standalone: true });
    for (const { writer } of members) writer.isDetached = true;
    const [victim] = members;
    assert.ok(victim);
    await lab.observe({ seconds: 35, victim, causes: ['multiple-writers'] });
  },
  async 'duplicate-myid'(lab) {
    const roles = await startZooKeeper(lab, { configuration: ['quorumListenOnAllIPs=true'] });
    await writeFile(join(roles.follower.directory, 'data/myid'), String(roles.other.pod.index + 1));
    await restartMisconfiguredFollower(lab, roles);
  },
  async 'tls-mismatch'(lab) {
    const roles = await startZooKeeper(lab, {
      configuration: [
        'sslQuorum=true',
        'ssl.quorum.hostnameVerification=false',
        ...(await createKeyStore('old')),
      ],
    });
    await appendFile(
      join(roles.follower.directory, 'zoo.cfg'),
      (await createKeyStore('new')).join('\n'),
    );
    await restartMisconfiguredFollower(lab, roles);
  },
  async 'sasl-mismatch'(lab) {
    const roles = await startZooKeeper(lab, {
      configuration: ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map(
        (key) => `quorum.auth.${key}=true`,
      ),
      jvm: [await createJaasFile('old')],
    });
    roles.follower.jvm.push(await createJaasFile('new'));
    await restartMisconfiguredFollower(lab, roles);
  },
};

async function runWithObserver(lab: Lab, options: ZooKeeperOptions): Promise<void> {
  const { leader, follower, other } = await startZooKeeper(lab, {
    ...options,
    size: 4,
    observers: [3],
  });
  await lab.observe({ label: 'healthy', seconds: 20 });
  for (const { pod } of [follower, other]) await lab.fabric.isolate(pod);
  await lab.observe({
    label: 'followers isolated',
    seconds: 22,
    victim: leader,
    causes: NETWORK_CAUSES,
  });
}

/** Grows the ensemble from three to five members, then removes both original followers. */
async function replaceFollowers(
  lab: Lab,
  buildProbeArguments: (member: Place) => string[],
): Promise<void> {
  const { leader, follower, other, members } = await startZooKeeper(lab, {
    size: 5,
    initialSize: 3,
    configuration: RECONFIGURABLE,
    form: waitForDynamicFiles,
    buildProbeArguments,
  });
  const added = members.slice(3);
  for (const { server } of added) await server.start();
  await waitForDynamicFiles(added);
  await Promise.all(added.map((member) => lab.addMember(member)));
  await lab.waitUntilServing();

  await setVoters(leader, members);
  await lab.observe({ label: '3 to 5', seconds: 18 });
  await setVoters(leader, [leader, ...added]);
  await lab.observe({ label: '5 to 3, removed members still run', seconds: 18 });
  for (const member of [follower, other]) await lab.stopMember(member);
  await lab.observe({ label: 'removed members stopped', seconds: 20 });
  for (const member of added.slice(1)) await lab.stopMember(member);
  await lab.observe({ label: 'one of three stopped', seconds: 25 });
  await lab.stopFirstAllowed(members);
}

export async function setVoters(leader: Member, voters: readonly Member[]): Promise<void> {
  const session = await connectToMember(leader);
  const lines = voters.map(({ pod }) => formatServerLine(pod));
  assert.equal(await session.request((xid) => encodeReconfig(xid, lines)), 0);
  await session.close();
}

function findDynamicFile({ directory }: Place): string | null {
  return (
    /^dynamicConfigFile=(.+)$/m.exec(readFileSync(join(directory, 'zoo.cfg'), 'utf8'))?.[1] ?? null
  );
}

async function waitForDynamicFiles(members: readonly Place[]): Promise<void> {
  for (const member of members) {
    await eventually({
      what: 'a dynamic configuration file',
      withinMs: 90_000,
      check: () => findDynamicFile(member),
    });
  }
}

async function restartMisconfiguredFollower(lab: Lab, { follower, members }: Roles): Promise<void> {
  await follower.server.stop('SIGKILL');
  await follower.server.start();
  await lab.observe({ seconds: 48, victim: follower, causes: ['handshake-fails'] });
  await lab.stopFirstAllowed(members);
}
