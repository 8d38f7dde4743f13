import * as z from 'zod';
import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import { memoizeByObject } from '../../common/util/pure/collections.ts';
import { OPERATORS } from '../../systems/cli.ts';
import type { ContainerObject } from '../kubectl/objects.ts';
import { summarizeContainer } from '../kubectl/pods.ts';
import { hasParallelPodManagement } from '../kubectl/stateful-set.ts';
import { isContainerRunningDataServer } from '../shared/containers.ts';
import { readDeclaredVoters, readDeclaredWeights } from '../shared/declared-voters.ts';
import { hasMajority, warnAboutDisruptionBudgets, warnAboutTooFewVoters } from './availability.ts';
import { findDataContainerInTemplate, warnAboutEphemeralData } from './data-volumes.ts';
import {
  explainMissingQuorumOfSet,
  listMissingConfigMaps,
  listServerSettings,
} from './declared-config.ts';
import { adviseOnResources } from './fit.ts';
import type { Manifests } from './grouped-manifests.ts';
import { listHeldContainers } from './hold.ts';
import { warnAboutLivenessProbes } from './liveness.ts';
import { adviseOnLogin, hasLogin, needsStatusForVoters } from './login.ts';
import { findServerInTemplate, listAppContainers, type StatefulSet } from './manifest.ts';
import { adviseOnMembersFile } from './members-file.ts';
import {
  suggestConnectRetryEnvoyFilter,
  warnAboutAbortedHook,
  warnAboutAmbientElections,
} from './mesh.ts';
import { type Advice, createNote } from './messages.ts';
import { warnAboutUnlikelyUnits } from './resources.ts';
import { listServerObstacles } from './server-obstacles.ts';
import { adviseOnHeadlessService } from './services.ts';
import {
  getHealthCheckPort,
  SERVER_CREDENTIALS_SECRET_KEY,
  SIDECAR_HTTP_PORT,
  WEB_CONFIG_SECRET_KEYS,
} from './sidecar.ts';
import type { SidecarPlan } from './sidecar-plan.ts';
import { adviseOnFileMounts } from './sidecar-settings.ts';
import { listUpdateStrategyInstructions } from './update-strategy.ts';

/**
 * Lists the warnings that `inject` prints about settings that the user should change or check.
 * `set` is the StatefulSet before the quorum-probe sidecar is added.
 */
export function listInjectionWarnings(
  set: StatefulSet,
  plan: SidecarPlan,
  switchesToOnDelete: boolean,
  manifests: Manifests,
): readonly Advice[] {
  const { objects } = manifests;
  const noQuorum = explainMissingQuorumOfSet(set, plan.profile, manifests);
  return [
    adviseOnOwner(set),
    noQuorum !== null && `there is no quorum to watch, because ${noQuorum.reason}`,
    ...adviseOnHeadlessService(set, plan.gate, manifests),
    warnAboutTooFewVoters(set, plan, manifests),
    warnAboutEphemeralData(set, plan.profile, manifests),
    ...(noQuorum === null ? warnAboutLivenessProbes(set, plan, manifests) : []),
    ...warnAboutDisruptionBudgets(set, plan, manifests),
    ...adviseOnUpdateStrategy(set, plan, switchesToOnDelete),
    adviseOnConfigMaps(set, plan, manifests),
    adviseOnKustomizeNames(objects),
    adviseOnAutoscaler(set, objects),
    adviseOnNonVotingReplicas(plan),
    warnAboutSeparateDataServers(set, plan),
    ...adviseOnStatusRequests(set, plan, manifests),
    ...listServerObstacles(set, plan, manifests),
    ...adviseOnPorts(set, plan),
    ...adviseOnUids(set, plan),
    adviseOnResources(set, plan),
    ...adviseOnServerContainer(set, plan),
    adviseOnMembersFile(set, plan),
    warnAboutAbortedHook(set, plan, objects),
    suggestConnectRetryEnvoyFilter(set, plan, objects),
    warnAboutAmbientElections(set, plan, manifests),
    ...listSidecarPrerequisiteWarnings(plan),
  ];
}

/**
 * Returns instructions for applying the edited StatefulSet if its `podManagementPolicy` or
 * `updateStrategy` requires manual steps.
 */
export function adviseOnApplying(
  input: StatefulSet,
  output: StatefulSet,
  isHelm = false,
): readonly Advice[] {
  return [
    hasParallelPodManagement(input) && !hasParallelPodManagement(output)
      ? 'an earlier release of inject --gate set podManagementPolicy: Parallel, and the new manifest no longer sets it. That field is immutable, so Kubernetes will reject the update. Follow "Moving to OrderedReady" in deploy/OPERATIONS.md'
      : null,
    ...listUpdateStrategyInstructions(input, output, isHelm),
  ];
}

function adviseOnOwner({ metadata }: StatefulSet): Advice {
  const owners = metadata.ownerReferences ?? [];
  const owner = owners.find(({ controller }) => controller) ?? owners[0];
  if (owner === undefined) return null;
  const isSupported = OPERATORS.some(
    ({ group, kind }) => kind === owner.kind && String(owner['apiVersion']).startsWith(`${group}/`),
  );
  const alternative = isSupported
    ? `Run \`quorum-probe inject --policy\` on the ${owner.kind} instead, which adds the sidecar when a pod is created`
    : `Add the sidecar through the ${owner.kind} if it accepts additional containers, or check the pods without a sidecar with \`quorum-probe diagnose\``;
  return `${owner.kind} ${owner.name} owns this StatefulSet, so its operator will probably revert these changes and may restart the pods to do so. ${alternative}`;
}

function adviseOnUpdateStrategy(
  set: StatefulSet,
  { gate }: SidecarPlan,
  switchesToOnDelete: boolean,
): readonly Advice[] {
  if (switchesToOnDelete) {
    return [
      gate &&
        hasParallelPodManagement(set) &&
        createNote(
          'the gate needs updateStrategy: OnDelete permanently, because a rolling update of a Parallel StatefulSet can replace all pods at once',
        ),
    ];
  }
  const { maxUnavailable, partition } = set.spec.updateStrategy?.rollingUpdate ?? {};
  return [
    // With the gate, `assertGateIsSafe` has checked this field.
    !gate &&
      (maxUnavailable ?? 1) !== 1 &&
      `rollingUpdate.maxUnavailable: ${maxUnavailable} lets a rollout stop several members at once. Set it to 1`,
    Boolean(partition) &&
      `rollingUpdate.partition: ${partition} keeps that many pods on the old template, so they do not get the quorum-probe sidecar until you lower the partition`,
  ];
}

function adviseOnConfigMaps(set: StatefulSet, plan: SidecarPlan, manifests: Manifests): Advice {
  const missing = listMissingConfigMaps(set, manifests);
  return (
    missing.length > 0 &&
    plan.overrides.QUORUM_PROBE_MEMBERS === undefined &&
    `ConfigMap ${missing.join(', ')} is not in the input manifests. If the ConfigMap configures the server's member list or ports, add it to the input, or set --members and --ports`
  );
}

const kustomizationSchema = z.object({
  namePrefix: z.string().optional().catch(undefined),
  nameSuffix: z.string().optional().catch(undefined),
});

const listRenames = memoizeByObject((objects: readonly unknown[]) =>
  objects.flatMap((object) =>
    Object.entries(kustomizationSchema.safeParse(object).data ?? {}).filter(([, value]) => value),
  ),
);

function adviseOnKustomizeNames(objects: readonly unknown[]): Advice {
  const [rename] = listRenames(objects);
  return (
    rename !== undefined &&
    `the kustomization sets ${rename.join(': ')}, which renames the Service but does not update the Service name in the sidecar's environment variables. Run inject on the output of \`kustomize build\` instead`
  );
}

const autoscalerSchema = z.object({
  kind: z.literal('HorizontalPodAutoscaler'),
  metadata: z.object({ name: z.string() }),
  spec: z.object({
    scaleTargetRef: z.object({ kind: z.literal('StatefulSet'), name: z.string() }),
  }),
});

const listAutoscalers = memoizeByObject((objects: readonly unknown[]) =>
  objects.flatMap((object) => autoscalerSchema.safeParse(object).data ?? []),
);

function adviseOnAutoscaler(set: StatefulSet, objects: readonly unknown[]): Advice {
  const autoscaler = listAutoscalers(objects).find(
    (candidate) => candidate.spec.scaleTargetRef.name === set.metadata.name,
  );
  return (
    autoscaler !== undefined &&
    `${autoscaler.kind} ${autoscaler.metadata.name} scales this StatefulSet without updating the configured member list, so quorum-probe will report added pods as not-a-member. Disable autoscaling for this StatefulSet`
  );
}

/**
 * Warns that the sidecar may be unable to tell voters from replicas. In some systems only the current
 * masters vote, and a manifest cannot show which pods those are.
 */
function adviseOnNonVotingReplicas(plan: SidecarPlan): Advice {
  if (!needsStatusForVoters(plan) || hasLogin(plan) || plan.usesDefaultSources) return null;
  const { title } = getBuiltInProfile(plan.profile);
  const consequence =
    'does not know the voters among more than three nodes. It then reports no margin, so the alerts on the margin cannot fire, and a node can stay ready although the cluster is down';
  return plan.ask.includes('server')
    ? `only masters vote in ${title}, and replicas have no vote, so the sidecar queries the server for the current masters. If the server requires a password or TLS, the sidecar needs a login from ${plan.podLogin ? '--login-key' : '--pod-login'} or --server-client-secret. Without a login, the sidecar ${consequence}. Use --gate only if the sidecar can log in`
    : `only masters vote in ${title}, but the sidecar ${consequence}. Add --ask=server so that the sidecar queries the server for the current masters, or list the non-voting replicas in --observers`;
}

/** A sidecar queries only the servers in its own pod. One container can run both the voter and the data server. */
function warnAboutSeparateDataServers(set: StatefulSet, plan: SidecarPlan): Advice {
  const profile = getBuiltInProfile(plan.profile);
  return (
    findDataContainerInTemplate(set, plan.profile) === null &&
    `these pods seem to run ${profile.title} without a data server. The sidecar queries only the servers in its own pod, so it cannot see that a primary in another pod rejects writes, for example because its memory is full. Alert on the data servers' own metrics or on your clients' errors too`
  );
}

/** Warns if the sidecar needs the server's status but does not request it. */
function adviseOnStatusRequests(
  set: StatefulSet,
  { profile, ask }: SidecarPlan,
  manifests: Manifests,
): readonly Advice[] {
  if (getBuiltInProfile(profile).status === undefined) return [];
  const settings = listServerSettings(set, profile, manifests);
  return [
    !ask.includes('server') &&
      readDeclaredWeights(profile, settings).size > 0 &&
      'the server configuration has groups or weights, but the sidecar will count a simple majority. Add server to --ask so that the sidecar reads them from the server',
    !ask.includes('server') &&
      readDeclaredVoters(profile, settings).listed.some(
        ({ otherHosts }) => otherHosts.length > 0,
      ) &&
      'the server configuration lists several addresses for a member, but the sidecar will know only one of them and may report members-unmatched. Add server to --ask so that the sidecar reads all addresses from the server',
  ];
}

function adviseOnPorts(set: StatefulSet, plan: SidecarPlan): readonly Advice[] {
  const probePorts = [SIDECAR_HTTP_PORT, getHealthCheckPort(plan)];
  return [
    set.spec.template.spec.hostNetwork === true &&
      `the pod template has hostNetwork: true, so the quorum-probe sidecar sees the sockets of the whole node and occupies the node's port ${SIDECAR_HTTP_PORT}. Set hostNetwork: false`,
    ...listAppContainers(set).flatMap(({ name, ports }) =>
      (ports ?? []).map(
        ({ containerPort: port }) =>
          probePorts.includes(port) &&
          `container ${name} also declares port ${port}, on which the quorum-probe sidecar listens. Change the container's port, or change the sidecar's port with ${port === SIDECAR_HTTP_PORT ? 'QUORUM_PROBE_LISTEN' : '--listen-health'}`,
      ),
    ),
  ];
}

function adviseOnUids(set: StatefulSet, plan: SidecarPlan): readonly Advice[] {
  const podUid = set.spec.template.spec.securityContext?.runAsUser ?? null;
  const getUid = (container: ContainerObject) => container.securityContext?.runAsUser ?? podUid;
  const containers = listAppContainers(set);
  const uids = new Set(containers.map(getUid));
  const [uid = null] = uids;
  // A data server beside the voter is monitored too, so their sockets need not be told apart.
  const server = findServerInTemplate(set, plan.profile);
  const hasUnmonitored = containers.some(
    (one) => one !== server && !isContainerRunningDataServer(plan.profile, summarizeContainer(one)),
  );
  const sameAsProbe = containers.find(
    (container) => plan.uid !== null && getUid(container) === plan.uid,
  );
  return [
    sameAsProbe !== undefined &&
      `container ${sameAsProbe.name} and the quorum-probe sidecar both run as uid ${plan.uid}, so quorum-probe cannot tell which of them owns a socket. Set a different uid for the sidecar with --run-as-user`,
    hasUnmonitored &&
      uids.size === 1 &&
      uid !== null &&
      `containers ${containers.map(({ name }) => name).join(', ')} all run as uid ${uid}, so quorum-probe cannot tell which container owns a socket. Set a different runAsUser for the server container`,
  ];
}

/**
 * Warns about settings that make `--hold` less effective. For example, the server container may
 * already have a preStop hook, which `inject` does not replace.
 */
function adviseOnServerContainer(set: StatefulSet, plan: SidecarPlan): readonly Advice[] {
  const { hold, ask, profile } = plan;
  const port = getHealthCheckPort(plan);
  return [
    ...listHeldContainers(set, plan).map(
      ({ name, lifecycle }) =>
        lifecycle?.preStop !== undefined &&
        `container ${name} already has a preStop hook, which inject did not change. For --hold to delay the shutdown until the quorum is safe, make that hook first request http://127.0.0.1:${port}/stop-allowed?wait=60s`,
    ),
    hold &&
      !ask.includes('peers') &&
      '--hold can delay the shutdown only of a leader or of a member that connects to all other members, because the sidecars do not query each other. Add peers to --ask so that every member is protected',
    hold &&
      !hasMajority(profile) &&
      `--hold will never delay a pod's shutdown, because ${profile} does not need a majority of its members to stay available`,
  ];
}

/**
 * Returns reminders about what the quorum-probe sidecar needs: a login, the files in its
 * Secrets, and an image in a registry.
 */
export function listSidecarPrerequisiteWarnings(plan: SidecarPlan): readonly Advice[] {
  const { webConfigSecret, serverClientSecret, ask, image } = plan;
  const webFiles = ask.includes('peers')
    ? `${WEB_CONFIG_SECRET_KEYS.web} and ${WEB_CONFIG_SECRET_KEYS.peers}`
    : WEB_CONFIG_SECRET_KEYS.web;
  return [
    adviseOnLogin(plan),
    ...adviseOnFileMounts(plan),
    ...warnAboutUnlikelyUnits(plan.resourceOverrides),
    webConfigSecret !== null &&
      `Secret ${webConfigSecret} must contain ${webFiles} and the files referenced there, such as certificates. Otherwise the sidecar does not start. Prometheus needs matching TLS settings and credentials to scrape port ${SIDECAR_HTTP_PORT}`,
    serverClientSecret !== null &&
      `Secret ${serverClientSecret} must contain ${SERVER_CREDENTIALS_SECRET_KEY} and the files referenced there, such as certificates. Otherwise the sidecar does not start`,
    !image.includes('/') &&
      `the sidecar image ${image} has no registry in its name, so the nodes may fail to pull it. Push the image to your registry and set --image to its full name`,
  ];
}
