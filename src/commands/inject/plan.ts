import { withErrorContext } from '../../config/sources.ts';
import { UsageError } from '../../config/usage-error.ts';
import { getBuiltInProfile, portOverrideType, validatePortOverrides } from '../../config/values.ts';
import { isTestedProfile } from '../../model/profile.ts';
import type { QuerySource } from '../../model/settings.ts';
import { detectFromContainers } from '../../profiles/detect.ts';
import { PROFILES } from '../../profiles/index.ts';
import { summarizeContainer } from '../diagnose/collect/pods.ts';
import type { AddProbeOptions } from './arguments.ts';
import {
  describeContainersWithFiles,
  explainNonVoting,
  type Manifests,
  NO_OVERRIDES,
  readDeclaredConfig,
} from './declared-config.ts';
import {
  findServerContainer,
  formatObjectName,
  listAppContainers,
  listProbeContainers,
  type StatefulSet,
} from './manifest.ts';
import { assertMeshProxyOutlivesPreStop, isInMesh } from './mesh.ts';
import {
  buildPreStopHook,
  buildReadinessProbe,
  buildSidecarContainer,
  buildVolumes,
  CONTAINER_NAME,
  type EnvOverrides,
  type FieldChange,
  getHealthCheckPort,
  type MembershipConfig,
  OVERRIDE_VARIABLES,
  POD_SPEC_PATH,
  PRE_STOP_GRACE_PERIOD_SECONDS,
  PROBE_LABEL,
  PROBE_UID,
  QUORUM_READINESS_SPEC_FIELDS,
  SIDECAR_POD_LABEL_PATH,
  type SidecarPlan,
} from './sidecar.ts';
import { readUndoRecord } from './undo-record.ts';

/** The settings of a quorum-probe sidecar that an earlier run of `inject` added. */
export interface InjectedSidecarSettings {
  /**
   * The name of the built-in profile, which identifies the monitored system. The value is `null` if
   * the sidecar does not use a built-in profile.
   */
  readonly profile: string | null;
  /** The ports and members that the user set, with an option or by editing the manifest. */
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
  const variables = listProbeContainers(set).flatMap(({ env }) => env ?? []);
  const getVariable = (name: string) =>
    variables.find((variable) => variable.name === name)?.value ?? null;
  const profile = getVariable('QUORUM_PROBE_PROFILE');
  return {
    profile: profile !== null && PROFILES.has(profile) ? profile : null,
    overrides: Object.fromEntries(
      OVERRIDE_VARIABLES.flatMap((name) => {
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
export type ProfileChoice =
  | { readonly kind: 'add'; readonly profile: string; readonly by: string }
  | { readonly kind: 'leave'; readonly reason: string };

/**
 * Chooses the profile for one StatefulSet, or decides to leave it unchanged. If the user named the
 * set (`isNamed`), a failed detection is a UsageError.
 */
export function chooseProfile(
  set: StatefulSet,
  { profile, auto }: AddProbeOptions,
  isNamed: boolean,
  manifests: Manifests,
): ProfileChoice {
  const existing = findInjectedSidecar(set);
  if (existing === null && listProbeContainers(set).length > 0) {
    return { kind: 'leave', reason: 'it has a probe that inject did not add' };
  }
  if (profile !== null) return { kind: 'add', profile, by: '--profile' };
  if (existing?.profile) return { kind: 'add', profile: existing.profile, by: 'as before' };
  const direct = detectFromContainers(listAppContainers(set).map(summarizeContainer));
  const byFiles =
    direct.kind === 'unknown'
      ? detectFromContainers(describeContainersWithFiles(set, manifests))
      : direct;
  // Configuration files also mention other systems, so they only count together with the image.
  const found = byFiles.kind === 'known' && byFiles.by.startsWith('image ') ? byFiles : direct;
  const name = `--statefulset=${set.metadata.name}`;
  const why = explainNonVoting(set, found.kind === 'known' ? found.profile : null, manifests);
  if (why !== null && !isNamed) {
    return {
      kind: 'leave',
      reason: `its servers have no vote (${why}); ${name} adds the probe anyway`,
    };
  }
  if (found.kind === 'known') return { kind: 'add', profile: found.profile, by: found.by };
  const reason =
    found.kind === 'unknown'
      ? 'its images, commands and ports do not match a known system'
      : `it could be ${found.profiles.join(' or ')}`;
  const remedy = `choose with ${name} --profile=NAME`;
  if (isNamed || (auto && found.kind === 'several')) {
    throw new UsageError(`${formatObjectName(set)}: ${reason}; ${remedy}`);
  }
  return { kind: 'leave', reason: `${reason}; ${remedy} to add the probe` };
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
  options: AddProbeOptions,
  manifests: Manifests,
): InjectionPlan {
  const title = formatObjectName(set);
  if (options.hold) assertMeshProxyOutlivesPreStop(set, manifests.objects);
  const existing = findInjectedSidecar(set);
  const manual = {
    ...(existing?.profile === profile ? existing.overrides : {}),
    ...options.overrides,
  };
  const found = readDeclaredConfig(set, profile, manifests);
  const ports = manual.QUORUM_PROBE_PORTS === undefined ? found.ports : NO_OVERRIDES;
  const members = manual.QUORUM_PROBE_MEMBERS === undefined ? found.members : NO_OVERRIDES;
  const derived = { ...ports.overrides, ...members.overrides };
  const { serviceName, replicas, ordinals } = set.spec;
  const membership = {
    service: serviceName || null,
    replicas: Math.max(replicas ?? 1, 1),
    firstOrdinal: ordinals?.start ?? 0,
    overrides: { ...derived, ...manual },
  };
  const plan = planSidecar(title, profile, options, membership, chooseDefaultUid(set));
  if (plan.uid === null && set.spec.template.spec.securityContext?.runAsUser === 0) {
    throw new UsageError(
      `${title}: --run-as-user=none: the probe would inherit runAsUser: 0 from the pod and could not start; give a uid instead`,
    );
  }
  const unclear = [...ports.unclear, ...members.unclear];
  if (options.gate && unclear.length > 0) {
    throw new UsageError(`${title}: --gate: ${unclear.join('; ')}`);
  }
  // In a service mesh, the sidecar queries the Envoy proxy by default, because only the proxy
  // reveals a misconfiguration that will break the next leader election.
  const queriesProxy = options.ask === null && isInMesh(set, manifests.objects);
  return {
    derived,
    unclear,
    namesPorts: found.namesPorts || manual.QUORUM_PROBE_PORTS !== undefined,
    plan: queriesProxy ? { ...plan, ask: [...plan.ask, 'envoy'] } : plan,
  };
}

/** OpenShift assigns each namespace a range of user IDs, starting here by default. */
const MIN_OPENSHIFT_UID = 1_000_000_000;

/**
 * Sets a fixed user ID only if the pod already has one, because OpenShift rejects IDs outside the
 * namespace's range. Without the field, the image's own non-root user applies on other platforms.
 */
function chooseDefaultUid(set: StatefulSet): number | null {
  const hasFixedUid = [set.spec.template.spec, ...listAppContainers(set)].some(
    ({ securityContext }) => (securityContext?.runAsUser ?? MIN_OPENSHIFT_UID) < MIN_OPENSHIFT_UID,
  );
  return hasFixedUid ? PROBE_UID : null;
}

/** Plans the sidecar container. Throws a UsageError, prefixed with `title`, if the options do not suit the profile. */
export function planSidecar(
  title: string,
  profileName: string,
  options: AddProbeOptions,
  members: MembershipConfig,
  defaultUid: number | null,
): SidecarPlan {
  const profile = getBuiltInProfile(profileName);
  const { ask, gate, hold, webConfigSecret, serverClientSecret, runAsUser } = options;
  // A profile that was never tested with real servers must not decide where traffic goes.
  if (gate && !isTestedProfile(profile)) {
    throw new UsageError(
      `${title}: --gate: the profile ${profileName} is unproven: it has never been tested with real servers; leave out --gate`,
    );
  }
  const ports = members.overrides.QUORUM_PROBE_PORTS;
  if (ports !== undefined) {
    // The probe would not start with invalid ports, and its pod would never be ready.
    withErrorContext(`${title}: --ports`, () =>
      validatePortOverrides(profile, portOverrideType.parse(ports)),
    );
  }
  const defaultSources: QuerySource[] = [];
  if (gate || serverClientSecret !== null) defaultSources.push('server');
  // If the sidecars require TLS or a password, they need the client settings in peers.yaml to query
  // each other. The Secret may not contain that file, so `--gate` alone does not enable those
  // queries.
  if (hold || (gate && webConfigSecret === null)) defaultSources.push('peers');
  return {
    ...options,
    ...members,
    profile: profileName,
    uid: runAsUser === 'none' ? null : (runAsUser ?? defaultUid),
    ask: ask?.filter((source) => source !== 'srvr' || profile.ownWord === 'srvr') ?? defaultSources,
  };
}

/**
 * Lists the field changes that add the quorum-probe sidecar to a StatefulSet. An existing
 * readinessProbe or preStop hook on the server container is kept.
 */
export function listSidecarFieldChanges(
  set: StatefulSet,
  plan: SidecarPlan,
): readonly FieldChange[] {
  const list = plan.placement === 'container' ? 'containers' : 'initContainers';
  const port = getHealthCheckPort(plan);
  const server = findServerContainer(set, plan.profile);
  const { minReadySeconds } = QUORUM_READINESS_SPEC_FIELDS;
  const grace = set.spec.template.spec.terminationGracePeriodSeconds ?? 0;
  const changes: readonly (FieldChange | false)[] = [
    { path: SIDECAR_POD_LABEL_PATH, value: PROBE_LABEL.value },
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
    plan.hold &&
      server !== null &&
      server.lifecycle?.preStop === undefined && {
        path: [...POD_SPEC_PATH, 'containers', server.name, 'lifecycle', 'preStop'],
        value: buildPreStopHook(port),
      },
  ];
  return changes.filter((one) => one !== false);
}
