import { withErrorContext } from '../../config/sources.ts';
import { UsageError } from '../../config/usage-error.ts';
import { checkPorts, getBuiltInProfile, portOverride } from '../../config/values.ts';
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
import { INJECTED_ANNOTATION, POD, saidBefore } from './edit.ts';
import { gateFields } from './gate.ts';
import {
  findServerContainer,
  formatObjectName,
  listAppContainers,
  listProbeContainers,
  type StatefulSet,
} from './manifest.ts';
import { checkHoldInMesh, isInMesh } from './mesh.ts';
import {
  buildPreStopHook,
  buildReadinessProbe,
  buildSidecarContainer,
  buildVolumes,
  CONTAINER_NAME,
  type EnvOverrides,
  type FieldChange,
  getKubeletPort,
  HOLD_GRACE_SECONDS,
  type MembershipConfig,
  OVERRIDE_VARIABLES,
  type SidecarPlan,
} from './sidecar.ts';

/** The probe that a set has from an earlier injection. */
export interface ExistingProbe {
  /** `null` where it is not known. */
  readonly profile: string | null;
  /** Ports and members that somebody gave by hand, by an option or in the manifest. */
  readonly overrides: EnvOverrides;
}

/** `null` where `inject` added none. */
export function findExistingProbe(set: StatefulSet): ExistingProbe | null {
  const mark = set.metadata.annotations?.[INJECTED_ANNOTATION];
  if (mark === undefined) return null;
  const derived = saidBefore(mark);
  const variables = listProbeContainers(set).flatMap(({ env }) => env ?? []);
  const valueIn = (name: string) => variables.find((one) => one.name === name)?.value ?? null;
  const profile = valueIn('QUORUM_PROBE_PROFILE');
  return {
    profile: profile !== null && PROFILES.has(profile) ? profile : null,
    overrides: Object.fromEntries(
      OVERRIDE_VARIABLES.flatMap((name) => {
        const value = valueIn(name);
        return value === null || value === derived[name] ? [] : [[name, value]];
      }),
    ),
  };
}

/** Whether a set gets the probe, and with which profile. */
export type ProfileChoice =
  | { readonly kind: 'add'; readonly profile: string; readonly by: string }
  | { readonly kind: 'leave'; readonly reason: string };

/**
 * Decides for one set. `profile` is the one that the user gave; `auto`, whether several possible systems are an
 * error; `isNamed`, whether the user named this set, so that leaving it alone would be an error.
 */
export function chooseProfile(
  set: StatefulSet,
  { profile, auto }: AddProbeOptions,
  isNamed: boolean,
  manifests: Manifests,
): ProfileChoice {
  const earlier = findExistingProbe(set);
  if (earlier === null && listProbeContainers(set).length > 0) {
    return { kind: 'leave', reason: 'it has a probe that inject did not add' };
  }
  if (profile !== null) return { kind: 'add', profile, by: '--profile' };
  if (earlier?.profile) return { kind: 'add', profile: earlier.profile, by: 'as before' };
  const direct = detectFromContainers(listAppContainers(set).map(summarizeContainer));
  const byFiles =
    direct.kind === 'unknown'
      ? detectFromContainers(describeContainersWithFiles(set, manifests))
      : direct;
  // Files speak of other systems too: without the server's own image they show nothing.
  const found = byFiles.kind === 'known' && byFiles.by.startsWith('image ') ? byFiles : direct;
  const name = `--statefulset=${set.metadata.name}`;
  const why = explainNonVoting(set, found.kind === 'known' ? found.profile : null, manifests);
  if (why !== null && !isNamed) {
    return {
      kind: 'leave',
      reason: `its servers have no vote (${why}); ${name} adds the probe all the same`,
    };
  }
  if (found.kind === 'known') return { kind: 'add', profile: found.profile, by: found.by };
  const reason =
    found.kind === 'unknown'
      ? 'its images, commands and ports do not show a known system'
      : `it could be ${found.profiles.join(' or ')}`;
  const remedy = `choose with ${name} --profile=NAME`;
  if (isNamed || (auto && found.kind === 'several')) {
    throw new UsageError(`${formatObjectName(set)}: ${reason}; ${remedy}`);
  }
  return { kind: 'leave', reason: `${reason}; ${remedy} to add the probe` };
}

export interface InjectionPlan {
  readonly plan: SidecarPlan;
  /** What of the plan's variables the manifest says itself. */
  readonly derived: EnvOverrides;
  readonly namesPorts: boolean;
  readonly unclear: readonly string[];
}

/** The plan for a set as it came, with the probe of an earlier injection if it has one. */
export function planInjection(
  set: StatefulSet,
  profile: string,
  action: AddProbeOptions,
  manifests: Manifests,
): InjectionPlan {
  const title = formatObjectName(set);
  if (action.hold) checkHoldInMesh(set, manifests.objects);
  const earlier = findExistingProbe(set);
  const manual = {
    ...(earlier?.profile === profile ? earlier.overrides : {}),
    ...action.overrides,
  };
  const found = readDeclaredConfig(set, profile, manifests);
  const ports = manual.QUORUM_PROBE_PORTS === undefined ? found.ports : NO_OVERRIDES;
  const members = manual.QUORUM_PROBE_MEMBERS === undefined ? found.members : NO_OVERRIDES;
  const derived = { ...ports.overrides, ...members.overrides };
  const { serviceName, replicas, ordinals } = set.spec;
  const plan = planSidecar(title, profile, action, {
    service: serviceName || null,
    replicas: Math.max(replicas ?? 1, 1),
    firstOrdinal: ordinals?.start ?? 0,
    overrides: { ...derived, ...manual },
  });
  const unclear = [...ports.unclear, ...members.unclear];
  if (action.gate && unclear.length > 0) {
    throw new UsageError(`${title}: --gate: ${unclear.join('; ')}`);
  }
  // The proxy alone shows what will end the quorum while all still serve.
  const asksProxy = action.ask === null && isInMesh(set, manifests.objects);
  return {
    derived,
    unclear,
    namesPorts: found.namesPorts || manual.QUORUM_PROBE_PORTS !== undefined,
    plan: asksProxy ? { ...plan, ask: [...plan.ask, 'envoy'] } : plan,
  };
}

/** The plan for the probe beside a member; `title` says whose in the Problem for what its profile does not bear. */
export function planSidecar(
  title: string,
  profileName: string,
  action: AddProbeOptions,
  members: MembershipConfig,
): SidecarPlan {
  const profile = getBuiltInProfile(profileName);
  const { ask, gate, hold, webConfigSecret } = action;
  // Readiness that nobody has seen right with real servers must not decide where traffic goes.
  if (gate && !isTestedProfile(profile)) {
    throw new UsageError(
      `${title}: --gate: the profile ${profileName} is unproven, that is, never checked against real servers; leave out --gate, and only observe`,
    );
  }
  const ports = members.overrides.QUORUM_PROBE_PORTS;
  if (ports !== undefined) {
    // The probe would not start with them, and its pod would never be ready.
    withErrorContext(`${title}: --ports`, () => checkPorts(profile, portOverride.parse(ports)));
  }
  // Members whose probes are secured can only be asked with a file that the Secret may not have.
  const asksPeers = hold || (gate && webConfigSecret === null);
  const usual: readonly QuerySource[] = [
    ...(gate && profile.ownWord !== null ? [profile.ownWord] : []),
    ...(asksPeers ? ['peers' as const] : []),
  ];
  return {
    ...action,
    ...members,
    profile: profileName,
    // A server that does not answer is never asked.
    ask: ask?.filter((word) => word !== 'srvr' || profile.ownWord === 'srvr') ?? usual,
  };
}

/** What a plan puts into a set that has no probe. What the set and its server have already stays. */
export function listChanges(set: StatefulSet, plan: SidecarPlan): readonly FieldChange[] {
  const list = plan.placement === 'container' ? 'containers' : 'initContainers';
  const port = getKubeletPort(plan);
  const server = findServerContainer(set, plan.profile);
  const grace = set.spec.template.spec.terminationGracePeriodSeconds ?? 0;
  const parts: readonly (FieldChange | false)[] = [
    { path: [...POD, list, CONTAINER_NAME], value: buildSidecarContainer(plan) },
    ...buildVolumes(plan).map((value) => ({
      path: [...POD, 'volumes', String(value['name'])],
      value,
    })),
    ...(plan.gate ? gateFields(set) : []),
    plan.gate &&
      server !== null &&
      !server.readinessProbe && {
        path: [...POD, 'containers', server.name, 'readinessProbe'],
        value: buildReadinessProbe(port),
      },
    plan.hold &&
      grace < HOLD_GRACE_SECONDS && {
        path: [...POD, 'terminationGracePeriodSeconds'],
        value: HOLD_GRACE_SECONDS,
      },
    plan.hold &&
      server !== null &&
      server.lifecycle?.preStop === undefined && {
        path: [...POD, 'containers', server.name, 'lifecycle', 'preStop'],
        value: buildPreStopHook(port),
      },
  ];
  return parts.filter((one) => one !== false);
}
