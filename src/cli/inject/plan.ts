import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import { withErrorContext } from '../../agent/config/sources.ts';
import { UsageError } from '../../common/input/usage-error.ts';
import { portOverrideOptionType, validatePortOverrides } from '../../common/input/values.ts';
import { isTestedAgainstRealServers } from '../../common/model/profile.ts';
import type { StatusQueryTarget } from '../../common/model/settings.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import { PROFILES } from '../../systems/index.ts';
import { SRVR_PROTOCOL } from '../../systems/zookeeper/profile.ts';
import type { ContainerObject } from '../kubectl/objects.ts';
import type { ServerAccess } from '../kubectl/pod-login.ts';
import { CONTAINER_NAME, summarizeContainer } from '../kubectl/pods.ts';
import { hasParallelPodManagement } from '../kubectl/stateful-set.ts';
import { detectSystemFromContainers, isContainerRunningProgram } from '../shared/containers.ts';
import { declaresDedicatedLeader } from '../shared/from-settings.ts';
import {
  explainMissingQuorumOfSet,
  findNonVotingRoleSetting,
  isSetRunningSystem,
  listServerSettings,
  NO_ENV_OVERRIDES,
  readServerAccess,
  readServerConfigFromManifests,
  summarizeContainersWithConfigMaps,
} from './declared-config.ts';
import { fitToPod } from './fit.ts';
import type { Manifests } from './grouped-manifests.ts';
import { listHeldContainers } from './hold.ts';
import { assertGateHasLogin } from './login.ts';
import {
  findServerInTemplate,
  formatObjectName,
  listAppContainers,
  listQuorumProbeContainers,
  type StatefulSet,
} from './manifest.ts';
import { assertMeshProxyOutlivesPreStop } from './mesh.ts';
import type { AddSidecarOptions } from './options.ts';
import { findEnsembleOwner } from './owners.ts';
import {
  buildPreStopHook,
  buildReadinessProbe,
  buildSidecarContainer,
  buildVolumes,
  getHealthCheckPort,
  POD_SPEC_PATH,
  PRE_STOP_GRACE_PERIOD_SECONDS,
  SIDECAR_POD_LABEL,
  SIDECAR_POD_LABEL_PATH,
  SIDECAR_USER_ID,
  STATEFULSET_READINESS_SETTINGS,
} from './sidecar.ts';
import {
  type EnvOverrides,
  type FieldChange,
  type MembershipConfig,
  PORT_AND_MEMBER_ENV_NAMES,
  type SidecarPlan,
} from './sidecar-plan.ts';
import { assertSidecarCanStart, listFileMounts } from './sidecar-settings.ts';
import { isFieldRecorded, readUndoRecord } from './undo-record.ts';

/** The settings of a quorum-probe sidecar that an earlier run of `inject` added. */
interface InjectedSidecarSettings {
  /**
   * The name of the built-in profile, which identifies the monitored system. The value is `null` if
   * the sidecar does not use a built-in profile.
   */
  readonly profile: string | null;
  /**
   * The port and member environment variables that the user set on the sidecar. Running `inject`
   * again keeps these values.
   */
  readonly overrides: EnvOverrides;
}

/**
 * Reads the settings of the quorum-probe sidecar that `inject` added to this StatefulSet earlier.
 * Returns `null` if there is no such sidecar.
 */
export function findInjectedSidecar(set: StatefulSet): InjectedSidecarSettings | null {
  const record = readUndoRecord(set);
  if (record === null) return null;
  const derived = record.said ?? {};
  const variables = listQuorumProbeContainers(set).flatMap(({ env }) => env ?? []);
  const getVariable = (name: string) =>
    variables.find((variable) => variable.name === name)?.value ?? null;
  const profile = getVariable('QUORUM_PROBE_PROFILE');
  return {
    profile: profile !== null && PROFILES.has(profile) ? profile : null,
    overrides: Object.fromEntries(
      PORT_AND_MEMBER_ENV_NAMES.flatMap((name) => {
        const value = getVariable(name);
        return value === null || value === derived[name] ? [] : [[name, value]];
      }),
    ),
  };
}

/**
 * The decision for one StatefulSet: either add the sidecar with the profile of a given system, or
 * leave the StatefulSet unchanged for the given reason.
 */
export type InjectOrSkipDecision =
  | { readonly kind: 'add'; readonly profile: string }
  | { readonly kind: 'leave'; readonly reason: string; readonly isUnrelated?: boolean };

/**
 * Determines which supported system a StatefulSet runs, or decides to skip the StatefulSet. If the
 * user selected it with `--statefulset` (`isNamed`) and detection fails, this function throws a
 * UsageError.
 */
export function chooseProfileForStatefulSet(
  set: StatefulSet,
  { profile, auto }: AddSidecarOptions,
  isNamed: boolean,
  manifests: Manifests,
): InjectOrSkipDecision {
  const existing = findInjectedSidecar(set);
  if (existing === null && listQuorumProbeContainers(set).length > 0) {
    return {
      kind: 'leave',
      reason: 'the pod template already has a quorum-probe container that inject did not add',
    };
  }
  if (profile !== null) return { kind: 'add', profile };
  if (existing?.profile) return { kind: 'add', profile: existing.profile };
  const found = detectSystemOfSet(set, manifests);
  const name = `--statefulset=${quoteShellArgument(set.metadata.name)}`;
  const why = findNonVotingRoleSetting(
    set,
    found.kind === 'known' ? found.profile : null,
    manifests,
  );
  if (why !== null && !isNamed) {
    return {
      kind: 'leave',
      reason: `its servers have no vote in the quorum (${why}); to add the sidecar anyway, specify ${name}`,
    };
  }
  if (found.kind === 'known') return { kind: 'add', profile: found.profile };
  const reason =
    found.kind === 'unknown'
      ? 'the container images, commands and ports do not match any supported system'
      : `the containers match more than one supported system (${found.profiles.join(' or ')})`;
  const remedy = `specify ${name} --profile=NAME`;
  if (isNamed || (auto && found.kind === 'several')) {
    throw new UsageError(`${formatObjectName(set)}: ${reason}; ${remedy}`);
  }
  return {
    kind: 'leave',
    reason: `${reason}; ${remedy} to add the sidecar`,
    isUnrelated: found.kind === 'unknown',
  };
}

export function detectSystemOfSet(set: StatefulSet, manifests: Manifests) {
  const containers = listAppContainers(set).map(summarizeContainer);
  const direct = detectSystemFromContainers(containers);
  const owner = findEnsembleOwner(set);
  if (direct.kind === 'unknown' && owner !== null && isSetRunningSystem(set, owner.profile))
    return { kind: 'known', profile: owner.profile, by: owner.title, isImageMatch: false } as const;
  const byFiles =
    direct.kind === 'unknown'
      ? detectSystemFromContainers(summarizeContainersWithConfigMaps(set, manifests))
      : direct;
  if (byFiles.kind !== 'known') return direct;
  // A ConfigMap alone cannot identify the system, because configuration files often mention other
  // systems. The container's image or command must match too.
  const runsProgram = containers.some((one) => isContainerRunningProgram(byFiles.profile, one));
  return byFiles.isImageMatch || runsProgram ? byFiles : direct;
}

export interface InjectionPlan {
  readonly plan: SidecarPlan;
  /**
   * The sidecar's port and member environment variables that `inject` derived from the manifest, as
   * opposed to those that the user set.
   */
  readonly derived: EnvOverrides;
  readonly namesPorts: boolean;
  readonly unclear: readonly string[];
}

/**
 * Determines the sidecar's configuration for a StatefulSet. If the StatefulSet already has a
 * sidecar for the same system, the ports and members that the user set on it are kept.
 */
export function planInjection(
  set: StatefulSet,
  profile: string,
  options: AddSidecarOptions,
  manifests: Manifests,
): InjectionPlan {
  const title = formatObjectName(set);
  const noQuorum = options.gate ? explainMissingQuorumOfSet(set, profile, manifests) : null;
  if (noQuorum !== null) {
    throw new UsageError(
      `${title}: --gate: there is no quorum to watch, because ${noQuorum.reason}; ${noQuorum.gateRemedy}`,
    );
  }
  if (options.hold) assertMeshProxyOutlivesPreStop(set, manifests.objects);
  const existing = findInjectedSidecar(set);
  const manual = {
    ...(existing?.profile === profile ? existing.overrides : {}),
    ...options.overrides,
  };
  const found = readServerConfigFromManifests(set, profile, manifests);
  const ports = manual.QUORUM_PROBE_PORTS === undefined ? found.ports : NO_ENV_OVERRIDES;
  const hasManualMembers =
    manual.QUORUM_PROBE_MEMBERS !== undefined ||
    ['members-file', 'ensemble-size', 'service'].some((name) => options.settings?.has(name));
  const members = hasManualMembers ? NO_ENV_OVERRIDES : found.members;
  const hasDedicatedLeader =
    manual.QUORUM_PROBE_LEADER_SERVES === undefined &&
    declaresDedicatedLeader(profile, listServerSettings(set, profile, manifests));
  const derived = {
    ...ports.overrides,
    ...members.overrides,
    ...(hasDedicatedLeader && { QUORUM_PROBE_LEADER_SERVES: 'no' }),
  };
  const { serviceName, replicas, ordinals } = set.spec;
  const membership = {
    service: serviceName || null,
    replicas: Math.max(replicas ?? 1, 1),
    firstOrdinal: ordinals?.start ?? 0,
    firstPod: `${set.metadata.name}-${ordinals?.start ?? 0}`,
    // An early release of inject set Parallel itself, and this run reverts that change.
    isParallel:
      hasParallelPodManagement(set) &&
      !isFieldRecorded(readUndoRecord(set) ?? {}, ['spec', 'podManagementPolicy']),
    overrides: { ...derived, ...manual },
  };
  const access = readServerAccess(set, profile, manifests, options.loginKeys);
  const plan = resolveSidecarSettings(
    title,
    profile,
    options,
    membership,
    chooseDefaultUid(set),
    access,
    findServerInTemplate(set, profile),
  );
  assertGateHasLogin(title, plan);
  if (plan.uid === null && set.spec.template.spec.securityContext?.runAsUser === 0) {
    throw new UsageError(
      `${title}: --run-as-user=none: the sidecar would inherit runAsUser: 0 from the pod and fail to start, because it sets runAsNonRoot; set --run-as-user to a non-root uid`,
    );
  }
  const unclear = [...ports.unclear, ...members.unclear];
  if (options.gate && unclear.length > 0) {
    throw new UsageError(`${title}: --gate: ${unclear.join('; ')}`);
  }
  return {
    derived,
    unclear,
    namesPorts: found.namesPorts || manual.QUORUM_PROBE_PORTS !== undefined,
    plan: { ...plan, fitted: fitToPod(plan, set.spec.template.spec) },
  };
}

/** The lowest user ID that OpenShift assigns to a namespace by default. */
const MIN_OPENSHIFT_UID = 1_000_000_000;

/**
 * Chooses the sidecar's default `runAsUser`. The result is normally `null` (unset), because
 * OpenShift rejects user IDs outside the namespace's range. The sidecar gets a fixed ID only if the
 * pod already uses an ID below OpenShift's ranges.
 */
function chooseDefaultUid(set: StatefulSet): number | null {
  const hasFixedUid = [set.spec.template.spec, ...listAppContainers(set)].some(
    ({ securityContext }) => (securityContext?.runAsUser ?? MIN_OPENSHIFT_UID) < MIN_OPENSHIFT_UID,
  );
  return hasFixedUid ? SIDECAR_USER_ID : null;
}

/**
 * Combines the `inject` options and the member list into the sidecar container's settings. Throws a
 * UsageError, prefixed with `title`, if an option is invalid for the monitored system.
 */
export function resolveSidecarSettings(
  title: string,
  profileName: string,
  options: AddSidecarOptions,
  members: MembershipConfig,
  defaultUid: number | null,
  access?: ServerAccess,
  server: ContainerObject | null = null,
): SidecarPlan {
  const profile = getBuiltInProfile(profileName);
  const { ask, gate, hold, webConfigSecret, serverClientSecret, runAsUser } = options;
  // `--gate` makes pod readiness depend on quorum-probe. Reject it for a system that was never
  // tested with real servers, because a wrong result would remove healthy pods from their Services.
  if (gate && !isTestedAgainstRealServers(profile)) {
    throw new UsageError(
      `${title}: --gate: the profile ${profileName} has never been tested with real servers, so it must not control pod readiness; omit --gate`,
    );
  }
  const ports = members.overrides.QUORUM_PROBE_PORTS;
  if (ports !== undefined) {
    // Validate the ports now, because the sidecar would fail to start with invalid ports and keep
    // its pod unready.
    withErrorContext(`${title}: --ports`, () =>
      validatePortOverrides(profile, portOverrideOptionType.parse(ports)),
    );
  }
  const hasPodLogin = options.podLogin && access?.kind === 'derived';
  const hasOwnLogin = serverClientSecret !== null || options.settings?.has('server-client-config');
  const needsServer = gate || hasPodLogin || hasOwnLogin;
  // With `--web-config-secret`, `--gate` does not enable queries between sidecars. These queries
  // would need the credentials in peers.yaml, and the Secret may lack that file.
  const hasWebConfig = webConfigSecret !== null || options.settings?.has('web-config');
  const needsPeers = hold || (gate && !hasWebConfig);
  // A hook would wait in vain for a status that the server denies.
  const isStatusDenied =
    hold &&
    !needsServer &&
    access !== undefined &&
    ('needs' in access || access.kind === 'unsupported');
  const defaultSources: StatusQueryTarget[] = [
    ...(isStatusDenied ? [] : ['server' as const]),
    ...(needsPeers ? ['peers' as const] : []),
    'envoy',
  ];
  const plan = {
    ...options,
    ...members,
    profile: profileName,
    uid: runAsUser === 'none' ? null : (runAsUser ?? defaultUid),
    ask:
      ask?.filter((source) => source !== 'srvr' || profile.status?.protocol === SRVR_PROTOCOL) ??
      defaultSources,
    usesDefaultSources: ask === null && !needsServer && !needsPeers,
    omitsServer: ask?.includes('server') === false,
    access,
  };
  return withErrorContext(title, () => {
    assertSidecarCanStart(plan);
    return { ...plan, fileMounts: listFileMounts(plan, server) };
  });
}

/**
 * Lists the field changes that add the quorum-probe sidecar to a StatefulSet. An existing
 * readinessProbe or preStop hook is kept.
 */
export function listSidecarFieldChanges(
  set: StatefulSet,
  plan: SidecarPlan,
): readonly FieldChange[] {
  const list = plan.placement === 'container' ? 'containers' : 'initContainers';
  const port = getHealthCheckPort(plan);
  const server = findServerInTemplate(set, plan.profile);
  const { minReadySeconds } = STATEFULSET_READINESS_SETTINGS;
  const grace = set.spec.template.spec.terminationGracePeriodSeconds ?? 0;
  const changes: readonly (FieldChange | false)[] = [
    { path: SIDECAR_POD_LABEL_PATH, value: SIDECAR_POD_LABEL.value },
    { path: [...POD_SPEC_PATH, list, CONTAINER_NAME], value: buildSidecarContainer(plan) },
    ...buildVolumes(plan).map((value) => ({
      path: [...POD_SPEC_PATH, 'volumes', String(value['name'])],
      value,
    })),
    plan.gate &&
      (set.spec.minReadySeconds ?? 0) < minReadySeconds && {
        path: ['spec', 'minReadySeconds'],
        value: minReadySeconds,
      },
    plan.gate &&
      server !== null &&
      !server.readinessProbe && {
        path: [...POD_SPEC_PATH, 'containers', server.name, 'readinessProbe'],
        value: buildReadinessProbe(port),
      },
    plan.hold &&
      grace < PRE_STOP_GRACE_PERIOD_SECONDS && {
        path: [...POD_SPEC_PATH, 'terminationGracePeriodSeconds'],
        value: PRE_STOP_GRACE_PERIOD_SECONDS,
      },
    ...listHeldContainers(set, plan).map(
      ({ name, lifecycle }) =>
        lifecycle?.preStop === undefined && {
          path: [...POD_SPEC_PATH, 'containers', name, 'lifecycle', 'preStop'],
          value: buildPreStopHook(port),
        },
    ),
  ];
  return changes.filter((one) => one !== false);
}
