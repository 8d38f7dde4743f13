import { CLI_RULES } from '../../systems/cli.ts';
import type { ContainerMatcher } from '../../systems/shared/detection.ts';

/**
 * Maps the container names of service mesh proxies to their admin ports. The port is null if
 * quorum-probe cannot query that proxy.
 */
export const ADMIN_PORT_BY_MESH_CONTAINER: ReadonlyMap<string, number | null> = new Map([
  ['istio-proxy', 15_000],
  ['linkerd-proxy', null],
  ['kuma-sidecar', 9_901],
  ['consul-dataplane', null],
  ['envoy-sidecar', null],
]);

/**
 * The fields of a container spec that are used to detect which clustered system it
 * runs.
 */
export interface ContainerSummary {
  readonly name: string;
  readonly image: string;
  /** The command, the arguments and the environment as `NAME=value`, one per line. */
  readonly text: string;
  readonly ports: readonly number[];
}

type SystemDetectionFromContainers =
  /**
   * Exactly one system matches. `by` tells the user what identified it, such as `image NAME:3.5`.
   */
  | {
      readonly kind: 'known';
      readonly profile: string;
      readonly by: string;
      readonly isImageMatch: boolean;
    }
  | { readonly kind: 'unknown' }
  /**
   * The containers match more than one clustered system, so the user must choose with `--profile`.
   */
  | { readonly kind: 'several'; readonly profiles: readonly string[] };

/**
 * Detects which clustered system a pod runs. Images and commands take precedence
 * over container ports.
 */
export function detectSystemFromContainers(
  containers: readonly ContainerSummary[],
): SystemDetectionFromContainers {
  const found = containers.flatMap((container) =>
    [...CLI_RULES].flatMap(([profile, { detection }]) =>
      detection.containers
        .filter((matcher) => matchesContainer(matcher, container))
        .map((matcher) => ({ profile, matcher, container })),
    ),
  );
  const explicit = found.filter(
    ({ matcher }) => matcher.image !== undefined || matcher.text !== undefined,
  );
  const best = explicit.length > 0 ? explicit : found;
  const profiles = [...new Set(best.map(({ profile }) => profile))];
  const [first] = best;
  if (first === undefined) return { kind: 'unknown' };
  if (profiles.length > 1) return { kind: 'several', profiles };
  return {
    kind: 'known',
    profile: first.profile,
    by: describeMatch(first.matcher, first.container),
    isImageMatch: first.matcher.image !== undefined,
  };
}

/** Returns true if the container runs the clustered system named by `profile`. */
export function isContainerRunningSystem(profile: string, container: ContainerSummary): boolean {
  return (
    CLI_RULES.get(profile)?.detection.containers.some((matcher) =>
      matchesContainer(matcher, container),
    ) === true
  );
}

/** Returns true if the container runs the system's program, in whichever mode it is configured. */
export function isContainerRunningProgram(profile: string, container: ContainerSummary): boolean {
  const matchers = CLI_RULES.get(profile)?.detection.program ?? [];
  return matchers.some((matcher) => matchesContainer(matcher, container));
}

/** Returns true if the container runs the second server that the system's pods can have. */
export function isContainerRunningDataServer(
  profile: string,
  container: ContainerSummary,
): boolean {
  return Object.values(CLI_RULES.get(profile)?.detection.ports ?? {}).some(({ neighbor = [] }) =>
    neighbor.some((matcher) => matchesContainer(matcher, container)),
  );
}

/** Returns true if the image's start script is known to need a Service that hides unready pods. */
export function hasServiceLookupInImage({ image, text }: ContainerSummary): boolean {
  return [...CLI_RULES.values()].some(
    ({ detection: { serviceLookup } }) =>
      serviceLookup?.image.test(image) || serviceLookup?.text.test(text),
  );
}

export function matchesContainer(
  { image, text, ports }: ContainerMatcher,
  container: ContainerSummary,
): boolean {
  return (
    (image === undefined || image.test(parseImageName(container.image))) &&
    (text === undefined || text.test(container.text)) &&
    (ports === undefined || ports.every((port) => container.ports.includes(port)))
  );
}

function describeMatch(matcher: ContainerMatcher, { name, image }: ContainerSummary): string {
  if (matcher.image !== undefined) return `image ${image}`;
  if (matcher.text !== undefined) return `the command of container ${name}`;
  return `ports ${matcher.ports?.join(' and ')} of container ${name}`;
}

/** Extracts `name` from `registry.example.com/path/bitnami-name:1.2@sha256:…`. */
function parseImageName(image: string): string {
  const last = image.split('@')[0]?.split('/').at(-1) ?? '';
  return last.replace(/^bitnami-|:.*$/g, '');
}
