import * as z from 'zod';
import { tryParseJson } from '../../common/util/pure/json-fields.ts';
import { labelSelectorSchema } from './label-selector.ts';

/** Makes a field optional. A value of the wrong type is parsed as null. */
const maybe = <Type extends z.ZodType>(type: Type) => type.nullish().catch(null);
const list = <Item extends z.ZodType>(item: Item) => maybe(z.array(item));

const text = maybe(z.string());
const flag = maybe(z.boolean());
const number = maybe(z.number());
const numberOrText = maybe(z.union([z.number(), z.string()]));
const labels = maybe(z.record(z.string(), z.string()));
const selector = maybe(z.looseObject({ matchLabels: labels }));

const anyValues = maybe(z.record(z.string(), z.unknown()));

export const metadataSchema = z.looseObject({
  name: z.string(),
  namespace: text,
  uid: text,
  generation: number,
  resourceVersion: text,
  creationTimestamp: text,
  deletionTimestamp: text,
  finalizers: list(z.string()),
  managedFields: list(z.looseObject({ time: text, fieldsV1: anyValues })),
  labels,
  annotations: anyValues,
  ownerReferences: list(
    z.looseObject({ kind: z.string(), name: z.string(), controller: z.boolean().nullish() }),
  ),
});

const runAs = maybe(z.looseObject({ runAsUser: number, runAsNonRoot: flag }));
const configMapRef = maybe(z.looseObject({ name: text, key: text }));

const container = z.looseObject({
  name: z.string().catch(''),
  image: z.string().catch(''),
  restartPolicy: text,
  resources: maybe(
    z.looseObject({ limits: maybe(z.looseObject({ memory: numberOrText, cpu: numberOrText })) }),
  ),
  command: list(z.coerce.string()),
  args: list(z.coerce.string()),
  env: list(
    z.looseObject({
      name: z.string().catch(''),
      // Kubernetes requires a string, but manifests often leave numbers unquoted.
      value: maybe(z.union([z.string(), z.number().transform(String)])),
      valueFrom: maybe(z.looseObject({ configMapKeyRef: configMapRef })),
    }),
  ),
  envFrom: list(z.looseObject({ configMapRef })),
  readinessProbe: maybe(
    z.looseObject({ httpGet: maybe(z.looseObject({ path: text, port: numberOrText })) }),
  ),
  lifecycle: maybe(z.looseObject({ preStop: z.unknown().optional() })),
  ports: list(z.looseObject({ name: text, containerPort: z.coerce.number().catch(0) })),
  securityContext: runAs,
  volumeMounts: list(
    z.looseObject({
      name: text,
      mountPath: text,
      readOnly: flag,
      subPath: text,
      subPathExpr: text,
    }),
  ),
});

const podSpec = z.looseObject({
  nodeName: text,
  schedulerName: text,
  dnsPolicy: text,
  dnsConfig: maybe(z.looseObject({ searches: list(z.string()) })),
  hostNetwork: flag,
  securityContext: runAs,
  terminationGracePeriodSeconds: number,
  containers: z.array(container),
  initContainers: list(container),
  volumes: list(
    z.looseObject({
      name: text,
      configMap: configMapRef,
      persistentVolumeClaim: maybe(z.looseObject({ claimName: text, readOnly: flag })),
      hostPath: maybe(z.looseObject({ path: text })),
      nfs: maybe(z.looseObject({ server: text, path: text, readOnly: flag })),
      projected: maybe(
        z.looseObject({ sources: list(z.looseObject({ configMap: configMapRef })) }),
      ),
    }),
  ),
});

const containerState = maybe(
  z.looseObject({
    running: maybe(z.looseObject({ startedAt: text })),
    waiting: maybe(z.looseObject({ reason: text, message: text })),
    terminated: maybe(
      z.looseObject({
        reason: text,
        message: text,
        exitCode: number,
        startedAt: text,
        finishedAt: text,
      }),
    ),
  }),
);

const containerStatus = z.looseObject({
  name: z.string().catch(''),
  ready: flag,
  restartCount: z.number().catch(0),
  state: containerState,
  lastState: containerState,
});

const event = z.looseObject({
  kind: z.literal('Event'),
  involvedObject: z.looseObject({ kind: text, name: text, uid: text }),
  type: text,
  reason: z.string(),
  message: z.string(),
  lastTimestamp: text,
  eventTime: text,
});

const pod = z.looseObject({
  kind: z.literal('Pod'),
  metadata: metadataSchema,
  spec: podSpec,
  status: z.looseObject({
    phase: z.string().catch('Unknown'),
    podIP: text,
    podIPs: list(z.looseObject({ ip: z.string() })),
    reason: text,
    message: text,
    conditions: list(
      z.looseObject({
        type: z.string(),
        status: z.string(),
        reason: text,
        message: text,
        lastTransitionTime: text,
      }),
    ),
    initContainerStatuses: list(containerStatus),
    containerStatuses: list(containerStatus),
    ephemeralContainerStatuses: list(containerStatus),
  }),
});

const statefulSet = z.looseObject({
  kind: z.literal('StatefulSet'),
  metadata: metadataSchema,
  status: maybe(
    z.looseObject({
      currentRevision: text,
      updateRevision: text,
      observedGeneration: number,
      availableReplicas: number,
    }),
  ),
  spec: z.looseObject({
    serviceName: text,
    replicas: z.int().min(0).nullish(),
    podManagementPolicy: text,
    minReadySeconds: number,
    template: maybe(
      z.looseObject({
        metadata: maybe(z.looseObject({ annotations: anyValues })),
        spec: maybe(podSpec),
      }),
    ),
    updateStrategy: maybe(
      z.object({
        type: text,
        rollingUpdate: maybe(z.object({ partition: number, maxUnavailable: numberOrText })),
      }),
    ),
    ordinals: maybe(z.looseObject({ start: z.int().min(0) })),
    selector,
  }),
});

/**
 * A complete StatefulSet manifest. It must have containers, which distinguishes it from a patch.
 */
const statefulSetManifest = statefulSet.extend({
  apiVersion: z.string().startsWith('apps/'),
  spec: statefulSet.shape.spec.extend({
    template: z.looseObject({
      metadata: maybe(z.looseObject({ labels: anyValues, annotations: anyValues })),
      spec: podSpec.extend({ containers: z.array(container).min(1) }),
    }),
  }),
});

const workloadSpec = z.object({ serviceName: text, template: z.object({ spec: podSpec }) });

/** Any object that runs pods. A CronJob and a Pod are converted to the shape of the other kinds. */
const workload = z.object({
  kind: z.string(),
  metadata: metadataSchema.extend({ name: z.string().catch('(generated name)') }),
  spec: z.union([
    workloadSpec,
    z
      .object({ jobTemplate: z.object({ spec: workloadSpec }) })
      .transform(({ jobTemplate }) => jobTemplate.spec),
    podSpec.transform((spec) => ({ serviceName: null, template: { spec } })),
  ]),
});

const service = z.looseObject({
  kind: z.literal('Service'),
  metadata: metadataSchema,
  spec: z.looseObject({
    clusterIP: text,
    publishNotReadyAddresses: flag,
    selector: labels,
    ports: list(z.looseObject({ name: text, port: numberOrText, targetPort: numberOrText })),
  }),
});

const disruptionBudget = z.looseObject({
  kind: z.literal('PodDisruptionBudget'),
  metadata: metadataSchema,
  spec: z.looseObject({
    maxUnavailable: numberOrText,
    minAvailable: numberOrText,
    selector: labelSelectorSchema.catch(null),
  }),
  status: maybe(
    z.looseObject({ observedGeneration: number, expectedPods: number, desiredHealthy: number }),
  ),
});

const endpointSlice = z.looseObject({
  kind: z.literal('EndpointSlice'),
  metadata: metadataSchema,
  ports: list(z.looseObject({ name: text, port: number, protocol: text })),
  endpoints: list(
    z.looseObject({
      addresses: list(z.string()),
      hostname: text,
      conditions: maybe(z.looseObject({ ready: flag, terminating: flag })),
      targetRef: maybe(z.looseObject({ name: text })),
    }),
  ),
});

const configMap = z.looseObject({
  kind: z.literal('ConfigMap'),
  metadata: metadataSchema,
  data: labels,
});

const controllerRevision = z.looseObject({
  kind: z.literal('ControllerRevision'),
  metadata: metadataSchema,
  revision: z.int(),
  data: z.object({
    spec: z.object({ template: z.object({ metadata: anyValues, spec: podSpec }) }),
  }),
});

export type ObjectMetadata = z.infer<typeof metadataSchema>;
export type ControllerRevisionObject = z.infer<typeof controllerRevision>;
export type PodObject = z.infer<typeof pod>;
export type StatefulSetObject = z.infer<typeof statefulSet>;
export type StatefulSetManifest = z.infer<typeof statefulSetManifest>;
export type Workload = z.infer<typeof workload>;
export type ServiceObject = z.infer<typeof service>;
export type DisruptionBudgetObject = z.infer<typeof disruptionBudget>;
export type EndpointSliceObject = z.infer<typeof endpointSlice>;
export type ConfigMapObject = z.infer<typeof configMap>;
export type ContainerObject = z.infer<typeof container>;

const listOfAny = z.looseObject({ items: z.array(z.unknown()) });

/**
 * Splits the output of `kubectl get -o json` into objects. Returns null if the output is not JSON.
 */
export function parseObjectList(json: Buffer): readonly unknown[] | null {
  const value = tryParseJson(json.toString('utf8'));
  return value === null ? null : (listOfAny.safeParse(value).data?.items ?? [value]);
}

const mutualTls = maybe(z.looseObject({ mode: text }));
const peerAuthentication = z.looseObject({
  kind: z.literal('PeerAuthentication'),
  metadata: metadataSchema,
  spec: maybe(
    z.looseObject({
      selector,
      mtls: mutualTls,
      portLevelMtls: maybe(z.record(z.string(), mutualTls)),
    }),
  ),
});
export type PeerAuthenticationObject = z.infer<typeof peerAuthentication>;

const createSelector =
  <Type extends z.ZodType>(type: Type) =>
  (objects: readonly unknown[]): z.infer<Type>[] =>
    objects.flatMap((one) => {
      const { data } = type.safeParse(one);
      return data === undefined ? [] : [data];
    });

/**
 * Each of the following functions filters a list of Kubernetes objects, and returns the valid
 * objects of one kind.
 */
export const parsePods = createSelector(pod);
export const parseEvents = createSelector(event);
export const parseStatefulSetObjects = createSelector(statefulSet);
export const parseStatefulSetManifests = createSelector(statefulSetManifest);
export const parseWorkloads = createSelector(workload);
export const parseServices = createSelector(service);
export const parseDisruptionBudgets = createSelector(disruptionBudget);
export const parseEndpointSlices = createSelector(endpointSlice);
export const parseConfigMaps = createSelector(configMap);
export const parseSecrets = createSelector(configMap.extend({ kind: z.literal('Secret') }));
export const parseControllerRevisions = createSelector(controllerRevision);
export const parsePeerAuthentications = createSelector(peerAuthentication);
export const parseNamespaces = createSelector(
  z.looseObject({ kind: z.literal('Namespace'), metadata: metadataSchema }),
);
export const parseNodes = createSelector(
  z.looseObject({
    kind: z.literal('Node'),
    metadata: metadataSchema,
    status: z
      .looseObject({ conditions: list(z.looseObject({ type: z.string(), status: z.string() })) })
      .nullish(),
  }),
);
export const parseEnvoyFilters = createSelector(
  z.looseObject({ kind: z.literal('EnvoyFilter'), metadata: metadataSchema }),
);
/** Returns the number of pods that each pod set, such as a StrimziPodSet, lists in its spec. */
export const parsePodSetSizes = createSelector(
  z
    .looseObject({ spec: z.looseObject({ pods: z.array(z.unknown()).min(1) }) })
    .transform(({ spec }) => spec.pods.length),
);
