import { INJECT_OPTIONS as OPTIONS, variableOf } from '../../config/options.ts';
import { Problem, quote } from '../../config/problem.ts';
import { type GivenSettings, readWords, valueIn, valuesIn } from '../../config/sources.ts';
import { AUTO_PROFILE } from '../../config/values.ts';
import type { Asked } from '../../model/settings.ts';
import { type Given, HEALTH_PORT, type Manner, PORT } from './sidecar.ts';

/** What `inject` is to do. */
export interface InjectSettings {
  /** A path, or `-` for standard input. */
  readonly file: string;
  /** The names of the sets that are meant; all of known systems where there are none. */
  readonly statefulSets: readonly string[];
  readonly action: Action;
}

export type Action = { readonly kind: 'remove' } | Adding;

/** What is added, and how. */
export interface Adding extends Manner {
  readonly kind: 'add';
  /** The profile's name; `null` where the manifest is to show it. */
  readonly profile: string | null;
  /** Whether a manifest that shows several systems is an error. */
  readonly auto: boolean;
  /** `null` unless given. */
  readonly ask: readonly Asked[] | null;
  /** Ports and members as the user gave them. */
  readonly given: Given;
  /** Whether to print a policy for the pods of operators instead. */
  readonly policy: boolean;
}

/** Reads the words after `inject`; throws a Problem that says what to write instead. */
export function readInjectArguments(words: readonly string[], version: string): InjectSettings {
  const { given, others } = readWords(words, 'inject');
  const [file = '-', second] = others;
  if (second !== undefined) {
    throw new Problem(
      `unexpected argument ${quote(second)}; give one file, or - for standard input`,
    );
  }
  const statefulSets = valueIn(given, OPTIONS.statefulset) ?? [];
  if (valueIn(given, OPTIONS.remove)) {
    const other = [...given.keys()].find((name) => name !== 'remove' && name !== 'statefulset');
    if (other !== undefined)
      throw new Problem(`--${other} has no effect with --remove; leave it out`);
    return { file, statefulSets, action: { kind: 'remove' } };
  }
  return { file, statefulSets, action: addingFrom(given, version) };
}

function addingFrom(given: GivenSettings, version: string): Adding {
  if (given.has('policy') && given.has('hold')) {
    throw new Problem(
      '--hold has no effect with --policy, which changes no container of the server',
    );
  }
  const options = valuesIn(given, OPTIONS);
  const { profile, gate, hold, ask, policy, webConfigSecret, listenHealth } = options;
  if (listenHealth === PORT) {
    throw new Problem(
      `--listen-health: ${PORT} is the probe's common port; choose another, such as ${HEALTH_PORT}`,
    );
  }
  return {
    ...{ kind: 'add', gate, hold, ask, policy, webConfigSecret },
    profile: profile === null || profile === AUTO_PROFILE ? null : profile.name,
    auto: profile === AUTO_PROFILE,
    image: options.image ?? `quorum-probe:${version}`,
    placement: options.nativeSidecar ? 'native-sidecar' : 'container',
    healthPort: listenHealth ?? (webConfigSecret === null ? null : HEALTH_PORT),
    // Ports and members as the probe will read them.
    given: Object.fromEntries(
      [OPTIONS.ports, OPTIONS.members, OPTIONS.observers].flatMap((option) => {
        const text = given.get(option.name)?.text;
        return text === undefined ? [] : [[variableOf(option), text]];
      }),
    ),
  };
}
