import { HOST_PATTERN } from '../shared/detection.ts';
import { matchPath, TCP_CHECK } from '../shared/liveness.ts';
import type { System } from '../shared/system.ts';
import { FOUR_LETTER_CHECKS } from '../zookeeper/cli.ts';
import { CLICKHOUSE_KEEPER_NOTES } from './notes.ts';
import { CLICKHOUSE_KEEPER_OPERATORS } from './operators.ts';

export const CLICKHOUSE_KEEPER_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^clickhouse-keeper$/ },
      { text: /\bclickhouse-keeper\b/ },
      { image: /^clickhouse/, text: /^keeper$/m },
      { ports: [9181, 9234] },
    ],
    ports: {
      client: {
        name: /^(?:client|keeper|zk|zookeeper|tcp)/,
        key: /keeper\.server\.tcp\.port(?:\.secure)?$/,
      },
      raft: { name: /raft|quorum/, key: /raft\.configuration\.server\.port$/ },
    },
    voters: { key: /raft\.configuration\.server\.hostname$/, entry: HOST_PATTERN },
  },
  logDetection: {
    pattern: /> (?:RaftInstance|Keeper[A-Z]\w{1,30}):|ClickHouse Keeper/,
    levelSetting: 'logger.level set to information',
  },
  liveness: {
    checks: [
      ...FOUR_LETTER_CHECKS,
      { title: '/ready', request: matchPath('/ready') },
      { title: 'a client session', request: /\bkeeper-client\s/, unless: /\bruok\b/ },
    ],
    alternatives: [TCP_CHECK],
  },
  login: null,
  access: [],
  membersShareLogin: false,
  operators: CLICKHOUSE_KEEPER_OPERATORS,
  unsupportedKinds: ['ClickHouseKeeper', 'KeeperCluster'],
  notes: CLICKHOUSE_KEEPER_NOTES,
};
