// Damages the files of etcd and ZooKeeper at seeded positions. Each comparison starts the system's own tools, which is slow.
import { before, describe } from 'node:test';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import {
  ETCD,
  recordStages,
  type Stages,
  testSeededDamage,
  ZOOKEEPER,
} from './shared/damaged-copies.ts';

const skip = await checkRequirements([...new Set([...NEEDS.ensemble, ...NEEDS.etcd])]);

for (const subject of [ETCD, ZOOKEEPER])
  describe(subject.system.profile, { skip }, () => {
    let stages: Stages;
    before(async () => {
      stages = await recordStages(subject);
    });
    testSeededDamage(subject, () => stages);
  });
