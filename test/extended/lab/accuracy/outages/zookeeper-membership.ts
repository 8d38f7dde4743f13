/** The states in which the sidecars' member lists differ from each other or from those of the servers. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getMember } from '../../harness/members.ts';
import { type Roles, startMembers, startZooKeeper } from '../zookeeper/ensemble.ts';
import { RECONFIGURABLE, setVoters } from '../zookeeper/membership.ts';
import { removePods } from './faults.ts';
import { defineStates } from './states.ts';

export const ZOOKEEPER_MEMBERSHIP_STATES = {
  'zookeeper-stale-replicas': defineStates<Roles>(
    (lab) => startZooKeeper(lab, { size: 5, configuration: RECONFIGURABLE }),
    {
      name: 'a pod starts its server late after a reconfiguration from five voters to three',
      writes: 'some-fail',
      finding: 'configured-voters-differ',
      async inject({ leader, follower, other, members }) {
        const voters = [leader, follower, other];
        await setVoters(leader, voters);
        await removePods([...members.filter((member) => !voters.includes(member)), follower]);
        await follower.agent.start();
      },
    },
  ),
  'zookeeper-unsafe-resize': defineStates(
    async (lab) => ({ lab, members: await startMembers(lab, { size: 5, initialSize: 3 }) }),
    {
      name: 'a fourth server lists five voters while the others list three',
      writes: 'commit',
      pages: ['split-brain-risk'],
      needsSettings: "Only the peers' reports show their voter lists.",
      inject: (ensemble) => ensemble.lab.addMember(getMember(ensemble, 3)),
    },
  ),
  'zookeeper-independent': defineStates(
    (lab) =>
      startMembers(lab, { standalone: true, buildProbeArguments: () => ['--ensemble-size=1'] }),
    {
      name: 'three independent servers with --ensemble-size 1',
      writes: 'commit',
      never: ['multiple-writers', 'accepts-writes-alone'],
      needsSettings: 'Only the size says that the servers are meant to be independent.',
      inject: async () => {},
    },
  ),
  'zookeeper-scaled-to-one': defineStates<Roles>(startZooKeeper, {
    name: 'the only pod left restarts as a standalone server',
    writes: 'commit',
    pages: ['writes-alone'],
    needsSettings: 'Only the size says that the only pod is not meant to be alone.',
    async inject({ members, follower }) {
      await removePods(members);
      const file = join(follower.directory, 'zoo.cfg');
      await writeFile(file, (await readFile(file, 'utf8')).replaceAll(/^server\..*\n/gm, ''));
      await follower.server.start();
      await follower.agent.start();
    },
  }),
};
