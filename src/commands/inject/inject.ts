import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { getHeapStatistics } from 'node:v8';
import { type Document, isMap, parse } from 'yaml';
import { describeFileError, UsageError } from '../../config/usage-error.ts';
import { decodeText, detectEncoding, readInput } from '../../util/regular-file.ts';
import { readPackageVersion } from '../../util/version.ts';
import { adviceFor } from './advice.ts';
import { type AddProbeOptions, type InjectSettings, readInjectArguments } from './arguments.ts';
import { indexManifests, type Manifests } from './declared-config.ts';
import {
  type LocatedSet,
  type ManifestDocument,
  parseManifestDocument,
  parseManifests,
  printPiece,
} from './documents.ts';
import { addParts, type EditedSet, removeParts } from './edit.ts';
import {
  findSetsWithInvalidReplicas,
  formatObjectName,
  listAppContainers,
  parseStatefulSet,
  type StatefulSet,
} from './manifest.ts';
import {
  chooseProfile,
  findExistingProbe,
  type InjectionPlan,
  listChanges,
  planInjection,
} from './plan.ts';
import { adviseOnOperators, generatePolicies } from './policy.ts';

export interface InjectIo {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
  /** Gives a small file's text. */
  readonly readText: (path: string) => Promise<string>;
  /** Gives a file, or for `-` standard input, whole. */
  readonly readBytes?: (path: string) => Promise<Uint8Array>;
  /** How large V8 lets the heap grow. */
  readonly heapBytes?: number;
}

/** What a folder's kustomization may be called. */
const KUSTOMIZATIONS = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

/**
 * Prints the manifests with the probe added or taken out, and on standard error what was changed and what
 * should be. Resolves to 0, or to 2, with nothing printed, for bad usage and for input that is not understood.
 */
export async function inject(args: readonly string[], io: InjectIo): Promise<number> {
  try {
    const settings = readInjectArguments(args, readPackageVersion());
    const { file } = settings;
    const source = file === '-' ? 'standard input' : file;
    const read = io.readBytes ?? readInput;
    const bytes = await read(file).catch((error: unknown) => {
      throw new UsageError(describeFileError(error));
    });
    const text = decode(bytes, source);
    const beside = file === '-' ? [] : await kustomizationBeside(file, io);
    const heapBytes = io.heapBytes ?? getHeapStatistics().heap_size_limit;
    const { text: changed, report } = injectInto(text, source, settings, beside, heapBytes);
    io.out(changed);
    for (const line of report) io.error(`quorum-probe: ${line}\n`);
    return 0;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    io.error(`quorum-probe: ${error.message}\n`);
    return 2;
  }
}

/** UTF-8 stays byte for byte, its byte order mark included; UTF-16 is given back in UTF-8, which kubectl reads. */
function decode(bytes: Uint8Array, source: string): string {
  try {
    return detectEncoding(bytes) === 'utf-8'
      ? new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
      : decodeText(bytes, { fatal: true });
  } catch {
    throw new UsageError(`${source} is neither UTF-8 nor UTF-16; convert it first`);
  }
}

/** The kustomization in the file's folder, for what it says about names; one that cannot be read says nothing. */
async function kustomizationBeside(file: string, { readText }: InjectIo): Promise<unknown[]> {
  for (const name of KUSTOMIZATIONS) {
    try {
      return [parse(await readText(join(dirname(file), name)))];
    } catch {
      // Most folders have none.
    }
  }
  return [];
}

/** Manifests with or without the probe, and what to report of it, one line each. */
export interface InjectResult {
  readonly text: string;
  readonly report: readonly string[];
}

const BYTE_ORDER_MARK = '\uFEFF';

/**
 * Adds the probe to the StatefulSets of a stream, or takes it out; documents that it does not change stay byte for
 * byte. `source` names the stream in messages; `beside` are objects that say something about the input but are not in it,
 * such as the kustomization of its folder. Throws a Problem for what cannot be understood or changed.
 */
export function injectInto(
  text: string,
  source: string,
  { statefulSets: names, action }: InjectSettings,
  beside: readonly unknown[] = [],
  heapBytes = Number.POSITIVE_INFINITY,
): InjectResult {
  const mark = text.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : '';
  const pieces = parseManifests(text.slice(mark.length), source, heapBytes);
  const sets = pieces.flatMap((piece) => piece.sets.map(({ set }) => set));
  const objects = [...pieces.flatMap((piece) => piece.objects), ...beside];
  refuseAbsent(names, sets, objects, source);
  const isNamed = names.length > 0;
  if (action.kind === 'add' && action.profile !== null && sets.length > 1 && !isNamed) {
    throw new UsageError(
      `${source} has ${sets.length} StatefulSets; name the one that runs ${action.profile} with --statefulset`,
    );
  }
  if (action.kind === 'add' && action.policy) return generatePolicies(objects, source, action);
  const stream = indexManifests(sets, objects);
  const done = pieces.map((piece) => {
    const meant = piece.sets.filter(({ set }) => !isNamed || names.includes(set.metadata.name));
    return action.kind === 'remove'
      ? removedFrom(piece, meant)
      : addedTo(piece, meant, action, isNamed, stream);
  });
  const report = [
    ...done.flatMap((one) => one.report),
    ...findSetsWithInvalidReplicas(objects).map(
      ({ name, why }) => `StatefulSet ${name}: unchanged: ${why}`,
    ),
    ...adviseOnOperators(objects),
  ];
  return {
    text: mark + done.map((one) => one.text).join(''),
    report: report.length > 0 ? report : [`no StatefulSet in ${source} was changed`],
  };
}

function refuseAbsent(
  names: readonly string[],
  sets: readonly StatefulSet[],
  objects: readonly unknown[],
  source: string,
): void {
  const found = sets.map(({ metadata }) => metadata.name);
  const absent = names.find((name) => !found.includes(name));
  if (absent === undefined) return;
  const uncounted = findSetsWithInvalidReplicas(objects).find(({ name }) => name === absent);
  throw new UsageError(
    uncounted === undefined
      ? `--statefulset: ${source} has no StatefulSet ${absent} with containers; it has ${found.join(', ') || 'none'}`
      : `StatefulSet ${absent}: ${uncounted.why}`,
  );
}

function removedFrom({ text }: ManifestDocument, meant: readonly LocatedSet[]): InjectResult {
  const injected = meant.filter(({ set }) => findExistingProbe(set) !== null);
  if (injected.length === 0) return { text, report: [] };
  const document = parseManifestDocument(text);
  for (const located of injected) removeParts(editedSet(document, located));
  return {
    text: printPiece(document, text),
    report: injected.map(({ set }) => `${formatObjectName(set)}: removed the probe`),
  };
}

function addedTo(
  { text }: ManifestDocument,
  meant: readonly LocatedSet[],
  action: AddProbeOptions,
  isNamed: boolean,
  stream: Manifests,
): InjectResult {
  const report: string[] = [];
  let document: Document | null = null;
  let isChanged = false;
  for (const located of meant) {
    const title = formatObjectName(located.set);
    const choice = chooseProfile(located.set, action, isNamed, stream);
    if (choice.kind === 'leave') {
      report.push(`${title}: unchanged: ${choice.reason}`);
      continue;
    }
    document ??= parseManifestDocument(text);
    const edited = editedSet(document, located);
    const before: unknown = edited.root.toJS(document);
    const earlier = findExistingProbe(located.set);
    if (earlier !== null) removeParts(edited);
    const set = parseStatefulSet(edited.root.toJS(document)) ?? located.set;
    const planned = planInjection(located.set, choice.profile, action, stream);
    const { plan, derived: said, unclear } = planned;
    addParts(edited, listChanges(set, plan), said);
    // What says the same is left as it is written.
    isChanged ||= !isDeepStrictEqual(edited.root.toJS(document), before);
    const beside = listAppContainers(set).map(({ name }) => name);
    const left = action.ask?.filter((word) => !plan.ask.includes(word)) ?? [];
    const lines = [
      `added the probe beside ${beside.join(', ')} with profile ${plan.profile} (${choice.by}); ${whatItDoes(planned)}`,
      ...unclear,
      ...(earlier?.profile && earlier.profile !== plan.profile
        ? [
            `the probe with profile ${earlier.profile} was replaced; for a second probe in the pod see deploy/PROFILES.md`,
          ]
        : []),
      ...left.map((word) => `--ask ${word} is left out: ${plan.profile} does not answer it`),
      ...adviceFor(set, plan, stream.objects),
    ];
    report.push(...lines.map((line) => `${title}: ${line}`));
  }
  return { text: document !== null && isChanged ? printPiece(document, text) : text, report };
}

function editedSet(document: Document, { path, set }: LocatedSet): EditedSet {
  const refusal = (place: string, why: string) =>
    new UsageError(`${formatObjectName(set)}: cannot be changed in place: ${place} ${why}`);
  const root = document.getIn(path, true);
  if (!isMap(root)) throw refusal('it', 'is written as an alias; write it out');
  return { document, root, refusal };
}

function whatItDoes({ plan, namesPorts }: InjectionPlan): string {
  const { placement, gate, hold, service, replicas, overrides: given, ask, healthPort } = plan;
  const members = given.QUORUM_PROBE_MEMBERS?.replaceAll(',', ', ');
  const whose = service === null ? 'the service in /etc/hosts' : `service ${service}`;
  const clauses = [
    members === undefined
      ? `${replicas} ${replicas === 1 ? 'member' : 'members'} of ${whose}`
      : `members ${members}`,
    'changing replicas in one apply can lose writes, so follow "Resizing" in READINESS.md',
    given.QUORUM_PROBE_PORTS !== undefined && `ports ${given.QUORUM_PROBE_PORTS}`,
    !namesPorts && "the manifest names no port: the profile's stand",
    placement === 'native-sidecar' && 'as a native sidecar',
    gate ? 'readiness depends on the quorum' : 'it only watches',
    hold && 'a stop of the server waits until it can be spared',
    ask.length > 0 && `it asks ${ask.join(', ')}`,
    healthPort !== null && `the kubelet asks at port ${healthPort}`,
  ];
  return clauses.filter((one) => one !== false).join('; ');
}
