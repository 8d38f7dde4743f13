import { IMAGES } from './images.ts';

/**
 * Builds a headless Service and a StatefulSet whose pods start within a second. The servers form no
 * ensemble, which is enough to test how Kubernetes treats a sidecar that only watches.
 */
export function buildPlaceholderSet(name: string, replicas: number, extraSpec = ''): string {
  return `apiVersion: v1
kind: Service
metadata: {name: ${name}}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: ${name}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ${name}}
spec:
  serviceName: ${name}
  replicas: ${replicas}
  selector: {matchLabels: {app: ${name}}}
  ${extraSpec}
  template:
    metadata: {labels: {app: ${name}}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: server
          image: ${IMAGES.redis}
          command: [redis-server, --port, "2181"]
          ports: [{containerPort: 2181}, {containerPort: 2888}, {containerPort: 3888}]
`;
}
