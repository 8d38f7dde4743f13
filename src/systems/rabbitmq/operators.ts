import { getField } from '../../common/util/pure/json-fields.ts';
import { createPodNameLister, type Operator } from '../shared/operators.ts';

export const RABBITMQ_OPERATORS: readonly Operator[] = [
  {
    group: 'rabbitmq.com',
    kind: 'RabbitmqCluster',
    operator: 'RabbitMQ',
    statefulSet: (name) => `${name}-server`,
    containersField: 'spec.override.statefulSet.spec.template.spec.containers',
    // Under OnDelete, the StatefulSet's currentRevision does not advance (kubernetes/kubernetes#136833).
    gateWarning:
      'with OnDelete, the RabbitMQ operator can take an update for unfinished, and then enables no plugins or feature flags and rebalances no queues. If ReconcileSuccess stays Unknown after rollout has succeeded, remove OnDelete from the override until it is True, and then restore OnDelete. That replaces no pod',
    labels: (name) => ({
      'app.kubernetes.io/name': name,
      'app.kubernetes.io/component': 'rabbitmq',
    }),
    members: createPodNameLister(1, (name, index) => `${name}-server-${index}.${name}-nodes`),
    // The RabbitMQ operator uses Parallel pod management (`internal/resource/statefulset.go` in its
    // source), so a quorum-based readinessProbe is safe only with the OnDelete update strategy.
    hasParallelPods: ({ value }) =>
      getField(value, 'spec', 'override', 'statefulSet', 'spec', 'podManagementPolicy') !==
      'OrderedReady',
    findGateObstacle: ({ value }) =>
      getField(value, 'spec', 'override', 'statefulSet', 'spec', 'updateStrategy', 'type') ===
      'OnDelete'
        ? null
        : "the RabbitMQ operator's StatefulSet has podManagementPolicy Parallel, so a rolling update can replace all unready members at once. To use --gate, set spec.override.statefulSet.spec.updateStrategy.type to OnDelete, and replace pods with quorum-probe rollout",
  },
];
