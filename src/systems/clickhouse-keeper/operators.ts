import { getField, getList } from '../../common/util/pure/json-fields.ts';
import { listOrdinals, type Operator } from '../shared/operators.ts';

export const CLICKHOUSE_KEEPER_OPERATORS: readonly Operator[] = [
  {
    group: 'clickhouse-keeper.altinity.com',
    kind: 'ClickHouseKeeperInstallation',
    operator: 'Altinity',
    findGateObstacle: () =>
      'the Altinity operator gives each server its own StatefulSet and Service, so the sidecar cannot distinguish the first startup from a lost quorum',
    labels: (name) => ({ 'clickhouse-keeper.altinity.com/chk': name }),
    ports: () =>
      new Map([
        ['client', [2181]],
        ['raft', [9444]],
      ]),
    // The members are addressed by Service name, because the Altinity operator creates a separate
    // StatefulSet and Service for each server.
    members: ({ name, value }) =>
      getList(value, 'spec', 'configuration', 'clusters').flatMap((cluster) =>
        listOrdinals(getField(cluster, 'layout', 'replicasCount'), 1).map(
          (index) => `chk-${name}-${String(getField(cluster, 'name'))}-0-${index}`,
        ),
      ),
  },
];
