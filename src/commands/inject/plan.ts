import { Problem } from '../../config/problem.ts';
import { blaming } from '../../config/sources.ts';
import { builtIn, checkPorts, portOverride } from '../../config/values.ts';
import { isProven } from '../../model/profile.ts';
import type { Asked } from '../../model/settings.ts';
import { PROFILES } from '../../profiles/index.ts';
import { recogniseContainers } from '../../profiles/recognise.ts';
import { summarizeContainer } from '../diagnose/collect/pods.ts';
import type { Adding } from './arguments.ts';
import { ANNOTATION, POD, saidBefore } from './edit.ts';
import { gateFields } from './gate.ts';
import {
  probeContainers,
  type StatefulSet,
  serverAmong,
  serverContainers,
  titleOf,
} from './manifest.ts';
import { isInMesh, refuseHoldInMesh } from './mesh.ts';
import { NOTHING_SAID, type Stream, saidOf, voteless, withFiles } from './said.ts';
import {
  CONTAINER_NAME,
  GIVEN,
  type Given,
  HOLD_GRACE_SECONDS,
  holdHook,
  kubeletPort,
  type Members,
  type Part,
  readinessProbe,
  type SidecarPlan,
  sidecarContainer,
  volumesOf,
} from './sidecar.ts';

/** The probe that a set has from an earlier injection. */
export interface EarlierProbe {
  /** `null` where it is not known. */
  readonly profile: string | null;
  /** Ports and members that somebody gave by hand, by an option or in the manifest. */
  readonly given: Given;
}

/** `null` where `inject` added none. */
export function earlierProbe(set: StatefulSet): EarlierProbe | null {
  const mark = set.metadata.annotations?.[ANNOTATION];
  if (mark === undefined) return null;
  const said = saidBefore(mark);
  const variables = probeContainers(set).flatMap(({ env }) => env ?? []);
  const valueIn = (name: string) => variables.find((one) => one.name === name)?.value ?? null;
  const profile = valueIn('QUORUM_PROBE_PROFILE');
  return {
    profile: profile !== null && PROFILES.has(profile) ? profile : null,
    given: Object.fromEntries(
      GIVEN.flatMap((name) => {
        const value = valueIn(name);
        return value === null || value === said[name] ? [] : [[name, value]];
      }),
    ),
  };
}

/** Whether a set gets the probe, and with which profile. */
export type Choice =
  | { readonly kind: 'add'; readonly profile: string; readonly by: string }
  | { readonly kind: 'leave'; readonly reason: string };

/**
 * Decides for one set. `profile` is the one that the user gave; `auto`, whether several possible systems are an
 * error; `isNamed`, whether the user named this set, so that leaving it alone would be an error.
 */
export function chooseFor(
  set: StatefulSet,
  { profile, auto }: Adding,
  isNamed: boolean,
  stream: Stream,
): Choice {
  const earlier = earlierProbe(set);
  if (earlier === null && probeContainers(set).length > 0) {
    return { kind: 'leave', reason: 'it has a probe that inject did not add' };
  }
  if (profile !== null) return { kind: 'add', profile, by: '--profile' };
  if (earlier?.profile) return { kind: 'add', profile: earlier.profile, by: 'as before' };
  const direct = recogniseContainers(serverContainers(set).map(summarizeContainer));
  const byFiles = direct.kind === 'unknown' ? recogniseContainers(withFiles(set, stream)) : direct;
  // Files speak of other systems too: without the server's own image they show nothing.
  const found = byFiles.kind === 'known' && byFiles.by.startsWith('image ') ? byFiles : direct;
  const name = `--statefulset=${set.metadata.name}`;
  const why = voteless(set, found.kind === 'known' ? found.profile : null, stream);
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
    throw new Problem(`${titleOf(set)}: ${reason}; ${remedy}`);
  }
  return { kind: 'leave', reason: `${reason}; ${remedy} to add the probe` };
}

export interface Planned {
  readonly plan: SidecarPlan;
  /** What of the plan's variables the manifest says itself. */
  readonly said: Given;
  readonly namesPorts: boolean;
  readonly unclear: readonly string[];
}

/** The plan for a set as it came, with the probe of an earlier injection if it has one. */
export function planFor(
  set: StatefulSet,
  profile: string,
  action: Adding,
  stream: Stream,
): Planned {
  const title = titleOf(set);
  if (action.hold) refuseHoldInMesh(set, stream.objects);
  const earlier = earlierProbe(set);
  const byHand = { ...(earlier?.profile === profile ? earlier.given : {}), ...action.given };
  const found = saidOf(set, profile, stream);
  const ports = byHand.QUORUM_PROBE_PORTS === undefined ? found.ports : NOTHING_SAID;
  const members = byHand.QUORUM_PROBE_MEMBERS === undefined ? found.members : NOTHING_SAID;
  const said = { ...ports.given, ...members.given };
  const { serviceName, replicas, ordinals } = set.spec;
  const plan = sidecarPlan(title, profile, action, {
    service: serviceName || null,
    replicas: Math.max(replicas ?? 1, 1),
    firstOrdinal: ordinals?.start ?? 0,
    given: { ...said, ...byHand },
  });
  const unclear = [...ports.unclear, ...members.unclear];
  if (action.gate && unclear.length > 0) {
    throw new Problem(`${title}: --gate: ${unclear.join('; ')}`);
  }
  // The proxy alone shows what will end the quorum while all still serve.
  const asksProxy = action.ask === null && isInMesh(set, stream.objects);
  return {
    said,
    unclear,
    namesPorts: found.namesPorts || byHand.QUORUM_PROBE_PORTS !== undefined,
    plan: asksProxy ? { ...plan, ask: [...plan.ask, 'envoy'] } : plan,
  };
}

/** The plan for the probe beside a member; `title` says whose in the Problem for what its profile does not bear. */
export function sidecarPlan(
  title: string,
  profileName: string,
  action: Adding,
  members: Members,
): SidecarPlan {
  const profile = builtIn(profileName);
  const { ask, gate, hold, webConfigSecret } = action;
  // Readiness that nobody has seen right with real servers must not decide where traffic goes.
  if (gate && !isProven(profile)) {
    throw new Problem(
      `${title}: --gate: the profile ${profileName} is unproven, that is, never checked against real servers; leave out --gate, and only observe`,
    );
  }
  const ports = members.given.QUORUM_PROBE_PORTS;
  if (ports !== undefined) {
    // The probe would not start with them, and its pod would never be ready.
    blaming(`${title}: --ports`, () => checkPorts(profile, portOverride.parse(ports)));
  }
  // Members whose probes are secured can only be asked with a file that the Secret may not have.
  const asksPeers = hold || (gate && webConfigSecret === null);
  const usual: readonly Asked[] = [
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
export function partsOf(set: StatefulSet, plan: SidecarPlan): readonly Part[] {
  const list = plan.placement === 'container' ? 'containers' : 'initContainers';
  const port = kubeletPort(plan);
  const server = serverAmong(set, plan.profile);
  const grace = set.spec.template.spec.terminationGracePeriodSeconds ?? 0;
  const parts: readonly (Part | false)[] = [
    { path: [...POD, list, CONTAINER_NAME], value: sidecarContainer(plan) },
    ...volumesOf(plan).map((value) => ({
      path: [...POD, 'volumes', String(value['name'])],
      value,
    })),
    ...(plan.gate ? gateFields(set) : []),
    plan.gate &&
      server !== null &&
      !server.readinessProbe && {
        path: [...POD, 'containers', server.name, 'readinessProbe'],
        value: readinessProbe(port),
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
        value: holdHook(port),
      },
  ];
  return parts.filter((one) => one !== false);
}
