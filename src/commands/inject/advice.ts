import * as z from 'zod';
import { type ContainerObject, selectServices } from '../../kubernetes/objects.ts';
import { needsMajority } from '../../model/profile.ts';
import { PROFILES } from '../../profiles/index.ts';
import { isParallel, waitsForHands } from './gate.ts';
import {
  findServerContainer,
  formatObjectName,
  isSameNamespace,
  listAppContainers,
  type StatefulSet,
} from './manifest.ts';
import { adviseOnMesh } from './mesh.ts';
import { getKubeletPort, PROBE_PORT, PROBE_UID, type SidecarPlan, WEB_FILES } from './sidecar.ts';

/** A sentence, or nothing where it does not apply. */
type Advice = string | false | null;

/** What of the input should be changed by whoever wrote it, one sentence each. */
export function adviceFor(
  set: StatefulSet,
  plan: SidecarPlan,
  objects: readonly unknown[],
): readonly string[] {
  const all: readonly Advice[] = [
    ...aboutService(set, plan, objects),
    ...aboutRollOut(set, plan),
    aboutNames(objects),
    aboutReplicas(set, objects),
    ...aboutPod(set, plan),
    ...aboutOwners(set),
    ...aboutServer(set, plan),
    adviseOnMesh(set, plan, objects),
    aboutWeb(plan),
    !plan.image.includes('/') &&
      `image ${plan.image} has no registry: set --image to where you pushed it`,
  ];
  return all.filter((one) => typeof one === 'string');
}

function aboutService(
  set: StatefulSet,
  { gate }: SidecarPlan,
  objects: readonly unknown[],
): readonly Advice[] {
  const { serviceName } = set.spec;
  if (!serviceName) {
    return ['it has no serviceName, so its pods have no DNS names: set it to a headless Service'];
  }
  const service = selectServices(objects).find(
    (one) => one.metadata.name === serviceName && isSameNamespace(one, set),
  );
  const why = `without it the other members cannot find one that is not ready${gate ? ', and with the gate none becomes ready' : ''}`;
  if (!service) {
    return [
      `Service ${serviceName} is not in the input: make sure that it is headless and has publishNotReadyAddresses: true; ${why}`,
    ];
  }
  const title = formatObjectName(service);
  return [
    service.spec.clusterIP !== 'None' &&
      `${title} is not headless: set clusterIP: None, or the pods have no DNS names`,
    service.spec.publishNotReadyAddresses !== true &&
      `${title} should have publishNotReadyAddresses: true; ${why}`,
  ];
}

/** Installing is a roll-out too, and so is every later change of the template. */
function aboutRollOut(set: StatefulSet, { gate, profile }: SidecarPlan): readonly Advice[] {
  const { metadata, spec } = set;
  const many = spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  const first = spec.ordinals?.start ?? 0;
  const last = first + (spec.replicas ?? 1) - 1;
  const partitioned = (partition: number): string => {
    const where = metadata.namespace === undefined ? '' : ` -n ${metadata.namespace}`;
    const patch = { spec: { updateStrategy: { rollingUpdate: { partition } } } };
    return `kubectl patch statefulset ${metadata.name}${where} -p '${JSON.stringify(patch)}'`;
  };
  // Beside a partition the controller makes a pod that was deleted from the old template again.
  const next = spec.updateStrategy?.rollingUpdate
    ? `lower its partition by one (${partitioned(last)})`
    : `delete one pod (kubectl delete pod ${metadata.name}-${last})`;
  return [
    many !== 1 &&
      `rollingUpdate.maxUnavailable: ${many} lets a roll-out take several members at once: set it to 1`,
    gate &&
      !isParallel(set) &&
      'if kubectl refuses this because podManagementPolicy cannot change, the gate of an earlier release has set it: deploy/READINESS.md has the ways on, under "Sets that an earlier gate made Parallel"',
    gate &&
      isParallel(set) &&
      `with podManagementPolicy: Parallel its controller can replace all members at once, so updateStrategy now lets it replace none by itself: after you apply this, and after every later change, ${next}, the highest number first, each time when kubectl quorum statefulset/${metadata.name} finds all voters in the quorum`,
    !gate &&
      hasMajority(profile) &&
      !waitsForHands(set) &&
      last > first &&
      `if it runs already, applying this replaces its pods one after the other, and nothing waits for the quorum: run ${partitioned(last + 1)} first, and after applying run it again with ${last}, then one less each time down to ${first}, whenever kubectl quorum statefulset/${metadata.name} finds all voters in the quorum`,
  ];
}

/** Whether there is a majority to lose; a profile of the user's own is taken to have one. */
function hasMajority(profile: string): boolean {
  const quorum = PROFILES.get(profile)?.quorum;
  return quorum === undefined || needsMajority(quorum);
}

const kustomization = z.object({
  namePrefix: z.string().optional().catch(undefined),
  nameSuffix: z.string().optional().catch(undefined),
});

function aboutNames(objects: readonly unknown[]): Advice {
  const [rename] = objects.flatMap((one) =>
    Object.entries(kustomization.safeParse(one).data ?? {}).filter(([, value]) => value),
  );
  return (
    rename !== undefined &&
    `a kustomization has ${rename.join(': ')}, which does not change the service's name in the probe's environment: inject into the output of kustomize instead`
  );
}

const scaler = z.object({
  kind: z.literal('HorizontalPodAutoscaler'),
  metadata: z.object({ name: z.string() }),
  spec: z.object({
    scaleTargetRef: z.object({ kind: z.literal('StatefulSet'), name: z.string() }),
  }),
});

function aboutReplicas(set: StatefulSet, objects: readonly unknown[]): Advice {
  const found = objects
    .map((one) => scaler.safeParse(one).data)
    .find((one) => one?.spec.scaleTargetRef.name === set.metadata.name);
  return (
    found !== undefined &&
    `${found.kind} ${found.metadata.name} changes its replicas, which the probes do not follow: those of added pods stop with exit code 2, and these pods are not ready; do not scale it automatically`
  );
}

function aboutPod(set: StatefulSet, plan: SidecarPlan): readonly Advice[] {
  const ours = [PROBE_PORT, getKubeletPort(plan)];
  return [
    set.spec.template.spec.hostNetwork === true &&
      `it has hostNetwork: true, so the probe sees the sockets of the whole node and uses the node's port ${PROBE_PORT}: turn hostNetwork off`,
    ...listAppContainers(set).flatMap(({ name, ports }) =>
      (ports ?? []).map(
        ({ containerPort: port }) =>
          ours.includes(port) &&
          `container ${name} also declares port ${port}, on which the probe serves: change one of them (${port === PROBE_PORT ? 'QUORUM_PROBE_LISTEN' : '--listen-health'})`,
      ),
    ),
  ];
}

function aboutOwners(set: StatefulSet): readonly Advice[] {
  const usual = set.spec.template.spec.securityContext?.runAsUser ?? null;
  const uidOf = (one: ContainerObject) => one.securityContext?.runAsUser ?? usual;
  const others = listAppContainers(set);
  const uids = new Set(others.map(uidOf));
  const [uid = null] = uids;
  const likeProbe = others.find((one) => uidOf(one) === PROBE_UID);
  return [
    likeProbe !== undefined &&
      `container ${likeProbe.name} runs as uid ${PROBE_UID}, like the probe, so their sockets cannot be told apart: give it another uid`,
    others.length > 1 &&
      uids.size === 1 &&
      uid !== null &&
      `containers ${others.map(({ name }) => name).join(', ')} all run as uid ${uid}, so their sockets cannot be told apart: give the server its own uid (runAsUser)`,
  ];
}

/** What the server's container has of its own where a gate or a hold would put something. */
function aboutServer(set: StatefulSet, plan: SidecarPlan): readonly Advice[] {
  const { gate, hold, ask, profile } = plan;
  const server = findServerContainer(set, profile);
  const port = getKubeletPort(plan);
  const asked = server?.readinessProbe?.httpGet;
  const isAsked = asked?.path === '/readyz' && asked.port === port;
  return [
    gate &&
      Boolean(server?.readinessProbe) &&
      !isAsked &&
      `container ${server?.name} has a readinessProbe of its own, which is left as it is: for up to 6 s after a restart of the server alone the gate still counts as passed; let it ask GET /readyz at port ${port} instead to close that window`,
    hold &&
      server?.lifecycle?.preStop !== undefined &&
      `container ${server.name} has a preStop hook of its own, which is left as it is: let it ask http://127.0.0.1:${port}/stop-allowed?wait=60s first, or the stop is not held`,
    hold &&
      !ask.includes('peers') &&
      'without --ask peers only a member that leads, or is linked with all, can be held',
    hold &&
      !hasMajority(profile) &&
      `${profile} has no majority that a stop could lose: its stops are never held`,
  ];
}

function aboutWeb({ webConfigSecret, ask }: SidecarPlan): Advice {
  const files = [WEB_FILES.web, ...(ask.includes('peers') ? [WEB_FILES.peers] : [])];
  return (
    webConfigSecret !== null &&
    `Secret ${webConfigSecret} must hold ${files.join(' and ')} and the files that they name, or the pods do not start; and Prometheus must scrape port ${PROBE_PORT} as these say`
  );
}
