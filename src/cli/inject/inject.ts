import { dirname, join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { parse } from 'yaml';
import { isRecord } from '../../agent/config/config-file.ts';
import { findClosestMatch, quote, UsageError } from '../../common/input/usage-error.ts';
import { TooManyReplicasError } from '../../common/model/input-limits.ts';
import { readInput } from '../../common/util/regular-file.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import { chooseLineWidth } from '../../common/util/text-layout.ts';
import { readPackageVersion } from '../../common/util/version.ts';
import { resolveNamespace } from './admission-policy.ts';
import { explainUnreadableFile, readInjectArguments } from './arguments.ts';
import { parseManifests } from './documents.ts';
import { editDocuments } from './edit.ts';
import { formatMessages } from './format-messages.ts';
import { groupManifestsByKind } from './grouped-manifests.ts';
import { writeToHelmConsole } from './helm.ts';
import { findStatefulSetsWithInvalidReplicas, type StatefulSet } from './manifest.ts';
import { createNote, type InjectResult, listMessagesAbout, type Message } from './messages.ts';
import type { InjectSettings } from './options.ts';
import {
  createMissingSetError,
  generateOperatorPolicies,
  hasSupportedOperatorResource,
  warnAboutUneditableCustomResources,
} from './policy.ts';
import { planRemoval } from './remove.ts';
import { generateStatefulSetPolicies } from './stateful-set-policy.ts';
import { planAddition } from './transform.ts';

interface InjectIo {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
  /** Reads a small text file. */
  readonly readText: (path: string) => Promise<string>;
  /** Reads a whole file, or standard input for `-`. */
  readonly readBytes?: (path: string) => Promise<Uint8Array>;
  /** V8's heap size limit. */
  readonly heapBytes?: number;
  /** The width at which messages are wrapped. */
  readonly width?: number;
}

/** The file names that kustomize accepts. */
const KUSTOMIZATIONS = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

/**
 * Runs the `inject` command. It prints the changed manifests, and a summary with advice on standard
 * error. The exit code is 0, or 2 with empty standard output for bad usage or invalid input.
 */
export async function inject(args: readonly string[], io: InjectIo): Promise<number> {
  const printError = (text: string): void => {
    io.error(text);
    // Helm hides a post-renderer's standard error, so the message is also written to Helm's
    // console. `args` is searched directly because parsing the arguments may have failed.
    if (args.includes('--helm')) writeToHelmConsole(text);
  };
  try {
    const settings = readInjectArguments(args, readPackageVersion());
    const { file } = settings;
    const source = file === '-' ? 'standard input' : file;
    const read = io.readBytes ?? readInput;
    const bytes = await read(file).catch((error: unknown) => {
      throw new UsageError(explainUnreadableFile(args, error));
    });
    const text = decode(bytes, source);
    const context = file === '-' ? [] : await readKustomization(file, io);
    const heapBytes = io.heapBytes ?? getHeapStatistics().heap_size_limit;
    const { text: changed, messages } = injectIntoManifests(
      text,
      source,
      settings,
      context,
      heapBytes,
    );
    io.out(changed);
    printError(formatMessages(messages, io.width ?? chooseLineWidth(undefined, undefined)));
    return 0;
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof TooManyReplicasError)) throw error;
    printError(`quorum-probe: ${sanitizeLine(error.message, error.message.length)}\n`);
    return 2;
  }
}

/** Decodes the input. A UTF-8 byte order mark is kept. UTF-16 input results in UTF-8 output. */
function decode(bytes: Uint8Array, source: string): string {
  const encoding = getBOMEncoding(bytes) ?? 'utf-8';
  const problem = `${source} is neither UTF-8 nor UTF-16 with a byte order mark; convert it to UTF-8`;
  // YAML forbids NUL, but the parser would take such a text for one long string.
  if (encoding === 'utf-8' && bytes.includes(0)) throw new UsageError(problem);
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: encoding === 'utf-8' }).decode(
      bytes,
    );
  } catch {
    throw new UsageError(problem);
  }
}

/**
 * Reads the kustomization file next to the manifest, so that `inject` can warn if a `namePrefix` or
 * `nameSuffix` will rename the headless Service that the sidecar looks up.
 */
async function readKustomization(file: string, { readText }: InjectIo): Promise<unknown[]> {
  for (const name of KUSTOMIZATIONS) {
    try {
      return [parse(await readText(join(dirname(file), name)))];
    } catch {
      // Ignore a missing or invalid kustomization file, because it is only used to print a warning.
    }
  }
  return [];
}

/** A kind is a DNS label. */
const MAX_KIND_LENGTH = 63;
const BYTE_ORDER_MARK = '\uFEFF';

/**
 * Adds the quorum-probe sidecar to the StatefulSets in `text`, or removes it. `source` names the
 * input in messages. `context` holds related objects from outside the input, such as its folder's
 * kustomization. Throws a UsageError if the input cannot be parsed or edited.
 */
export function injectIntoManifests(
  text: string,
  source: string,
  settings: InjectSettings,
  context: readonly unknown[] = [],
  heapBytes = Number.POSITIVE_INFINITY,
): InjectResult {
  const { statefulSets: names, action } = settings;
  const mark = text.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : '';
  const documents = parseManifests(text.slice(mark.length), source, heapBytes);
  const sets = documents.flatMap((document) =>
    document.sets.map(({ set }) => applyNamespaceFlag(set, settings)),
  );
  const inputObjects = documents.flatMap((document) => document.objects);
  const objects = [...inputObjects, ...context];
  checkNamedSetsExist(names, sets, objects, source);
  const isNamed = names.length > 0;
  if (action.kind === 'add' && action.profile !== null && sets.length > 1 && !isNamed) {
    throw new UsageError(
      `${source} has ${sets.length} StatefulSets; use --statefulset=NAME to select the one that runs ${action.profile}`,
    );
  }
  const services = documents.flatMap((document) => document.services.map(({ service }) => service));
  const manifests = groupManifestsByKind(sets, services, objects);
  const selected = sets.filter((set) => !isNamed || names.includes(set.metadata.name));
  if (action.kind === 'add' && action.policy) {
    // A custom resource describes its members better than the StatefulSets that its operator creates.
    const namesOwnSet =
      isNamed && selected.some(({ metadata }) => !metadata.ownerReferences?.length);
    return sets.length === 0 || (hasSupportedOperatorResource(objects) && !namesOwnSet)
      ? generateOperatorPolicies(objects, source, action)
      : generateStatefulSetPolicies(planAddition(selected, action, settings, manifests), manifests);
  }
  const change =
    action.kind === 'remove'
      ? planRemoval(selected, isNamed, action.onDelete, manifests)
      : planAddition(selected, action, settings, manifests);
  const result = editDocuments(documents, change, settings, manifests);
  const messages = [
    ...result.messages,
    ...findStatefulSetsWithInvalidReplicas(objects).flatMap(({ name, why }) =>
      listMessagesAbout(`StatefulSet ${name}`, [`unchanged: ${why}`]),
    ),
    ...inputObjects.flatMap(warnAboutMisspelledKind),
    ...warnAboutUneditableCustomResources(objects),
  ];
  return {
    text: mark + result.text,
    messages:
      messages.length > 0 ? messages : [explainUnchangedInput(inputObjects, source, settings)],
  };
}

/** Only `--policy` accepts the flag, so the copy is never written back to the manifests. */
function applyNamespaceFlag(
  set: StatefulSet,
  { action, statefulSets }: InjectSettings,
): StatefulSet {
  const isSelected = statefulSets.length === 0 || statefulSets.includes(set.metadata.name);
  if (action.kind === 'remove' || action.namespace === null || !isSelected) return set;
  return {
    ...set,
    metadata: { ...set.metadata, namespace: resolveNamespace(set, action.namespace) },
  };
}

/** The API group `apps` has no custom resources, so a similar kind there must be a typo. */
function warnAboutMisspelledKind(object: unknown): Message[] {
  if (!isRecord(object) || object['apiVersion'] !== 'apps/v1') return [];
  const { kind } = object;
  if (typeof kind !== 'string' || kind === 'StatefulSet' || kind.length > MAX_KIND_LENGTH)
    return [];
  if (findClosestMatch(kind.toLowerCase(), ['statefulset']) === null) return [];
  const text = `an object with the kind ${quote(kind)} was not changed, and Kubernetes will reject it; did you mean StatefulSet?`;
  return [{ level: 'warning', text }];
}

/**
 * Explains that nothing was changed. This is not an error, because a Helm post-renderer also
 * receives charts that have no StatefulSet or that render nothing.
 */
function explainUnchangedInput(
  objects: readonly unknown[],
  source: string,
  { isHelm }: InjectSettings,
): Message {
  const summary = `no StatefulSet in ${source} was changed`;
  if (isHelm || objects.some((object) => isRecord(object) && typeof object['kind'] === 'string'))
    return createNote(summary);
  return {
    level: 'warning',
    text: `${summary}, because the input contains no Kubernetes object. inject needs the manifest of a StatefulSet, such as the output of \`helm template\` or \`kubectl get statefulset NAME -o yaml\`, and does not read a server's configuration file`,
  };
}

function checkNamedSetsExist(
  names: readonly string[],
  sets: readonly StatefulSet[],
  objects: readonly unknown[],
  source: string,
): void {
  const found = sets.map(({ metadata }) => metadata.name);
  const absent = names.find((name) => !found.includes(name));
  if (absent === undefined) return;
  const invalid = findStatefulSetsWithInvalidReplicas(objects).find(({ name }) => name === absent);
  if (invalid !== undefined) throw new UsageError(`StatefulSet ${absent}: ${invalid.why}`);
  throw createMissingSetError(
    `--statefulset: ${source} has no StatefulSet ${absent} that defines containers; available StatefulSets: ${found.join(', ') || 'none'}`,
    objects,
  );
}
