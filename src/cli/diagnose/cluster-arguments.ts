/** Parses the arguments that `diagnose` and `rollout` have in common. */

import type { CLUSTER_INSPECTION_OPTIONS } from '../../agent/config/cli-options.ts';
import { readProfileFile } from '../../agent/config/profile-file.ts';
import { AUTO_DETECT_PROFILE } from '../../agent/config/profile-names.ts';
import type { OptionValues } from '../../agent/config/sources.ts';
import { loadClientConfig } from '../../agent/evidence/peers/peer-client.ts';
import { describeFileError, quote, UsageError } from '../../common/input/usage-error.ts';
import { readConfigFileOrPipe } from '../../common/util/regular-file.ts';
import type { DetectionOverrides, DiagnoseTarget } from './request.ts';

type InspectOptions = OptionValues<typeof CLUSTER_INSPECTION_OPTIONS>;

/** Returns the flags that select the cluster, the namespace and the user for kubectl. */
export function buildKubectlFlags(options: InspectOptions): string[] {
  const flags = (['context', 'kubeconfig', 'namespace', 'as'] as const).flatMap((name) =>
    options[name] === null ? [] : [`--${name}=${options[name]}`],
  );
  return [...flags, ...(options.asGroup ?? []).map((group) => `--as-group=${group}`)];
}

/**
 * Reads the command-line options that override automatic detection, such as `--profile` and
 * `--members`. Also loads the files given by `--profile-file` and `--server-client-config`.
 */
export async function readDetectionOverrides(options: InspectOptions): Promise<DetectionOverrides> {
  const { profile, profileFile, serverClientConfig } = options;
  if (profile !== null && profileFile !== null) {
    throw new UsageError(
      '--profile and --profile-file are mutually exclusive; set only one of them',
    );
  }
  const custom = await loadFile('--profile-file', profileFile, async (path) =>
    readProfileFile(path, await readConfigFileOrPipe(path)),
  );
  return {
    profile: custom ?? (profile === AUTO_DETECT_PROFILE ? null : profile),
    auto: profile === AUTO_DETECT_PROFILE,
    ports: options.ports,
    members: options.members?.map(({ name }) => name) ?? null,
    observers: options.observers?.map(({ name }) => name) ?? [],
    size: options.ensembleSize,
    mesh: options.mesh ?? 'auto',
    podLogin: options.podLogin || options.loginKey !== null,
    ...(options.loginKey !== null && { loginKeys: options.loginKey }),
    serverClient: await loadFile('--server-client-config', serverClientConfig, loadClientConfig),
  };
}

async function loadFile<T>(
  flag: string,
  path: string | null,
  load: (path: string) => Promise<T>,
): Promise<T | undefined> {
  try {
    return path === null ? undefined : await load(path);
  } catch (error) {
    throw new UsageError(`${flag}: ${describeFileError(error)}`);
  }
}

/** A reference such as `statefulset/NAME` or `pod/NAME`. The name must be an RFC 1123 subdomain. */
const OBJECT_REFERENCE =
  /^(?:(sts|statefulsets?)(?:\.apps)?\/|(?:po|pods?)\/)?([a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?)$/;

/**
 * Parses the positional arguments and the label selector. Throws a UsageError if they are invalid.
 */
export function parseTarget(args: readonly string[], selector: string | null): DiagnoseTarget {
  // Like kubectl, accept `statefulset NAME` as well as `statefulset/NAME`.
  const [kind, ...names] = args;
  const hasKind = OBJECT_REFERENCE.test(`${kind}/name`) && (names.length > 0 || selector !== null);
  const references = hasKind ? names.map((name) => `${kind}/${name}`) : args;
  const objects = references.map((arg) => {
    const [, set, name] = OBJECT_REFERENCE.exec(arg) ?? [];
    if (name !== undefined) return { name, isSet: set !== undefined };
    throw new UsageError(
      `${quote(arg)} is neither a StatefulSet nor a pod; specify statefulset/NAME or a pod name`,
    );
  });
  const [first, second] = objects;
  if (selector !== null) {
    if (first !== undefined) {
      throw new UsageError(
        `-l and ${quote(first.name)} are mutually exclusive; set only one of them`,
      );
    }
    if (selector.startsWith('-')) throw new UsageError(`-l needs a selector, such as app=zk`);
    return { kind: 'selector', selector };
  }
  if (first === undefined) {
    throw new UsageError(
      'diagnose needs a target: statefulset/NAME, names of pods, or -l SELECTOR; without a cluster, use --from DIR or --log FILE',
    );
  }
  if (!objects.some(({ isSet }) => isSet)) {
    return { kind: 'pods', names: [...new Set(objects.map(({ name }) => name))] };
  }
  if (second === undefined) return { kind: 'statefulset', name: first.name };
  throw new UsageError(
    `unexpected argument ${quote(second.name)}: a StatefulSet cannot be diagnosed together with another target`,
  );
}
