/**
 * Describes a release's public interface as a plain value. The value comes from the built program,
 * the package and the manifests, never from the sources. `findMissing` compares two releases.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseAllDocuments, visit } from 'yaml';
import type { LogLine } from '../support/agent-log.ts';
import { CAPTURES } from '../support/captures.ts';
import { type Release, runRelease, startProbe } from './program.ts';

/**
 * A tree of names. A leaf lists its values separated by `|`, and an empty leaf matches anything.
 */
export type Contract = string | { readonly [name: string]: Contract };

/** The /proc capture of a healthy follower in an ensemble of three. */
const POD = join(CAPTURES, 'zookeeper/none-ipv4/healthy/0');
const MEMBERS = '10.96.6.11,10.96.7.10,10.96.8.10';
const POD_ARGUMENTS = ['--proc', POD, '--pod-ip', '10.96.8.10', '--members', MEMBERS];

export async function readContract(release: Release): Promise<Readonly<Record<string, Contract>>> {
  const [commands, exits, profiles, served] = await Promise.all([
    readCommands(release),
    readExitCodes(release),
    readProfiles(release),
    readEndpoints(release),
  ]);
  return {
    commands,
    exits,
    profiles,
    ...served,
    schemas: readSchemas(release),
    rules: readRules(release),
    targets: readTargets(release),
    manifests: readManifests(release),
    chart: readChart(release),
    package: readPackage(release),
  };
}

/** Reads each command's options from its help. `value` stands for any placeholder such as FILE. */
async function readCommands(release: Release): Promise<Contract> {
  const overview = (await runRelease(release, ['--help'])).stdout;
  const usage = overview.matchAll(/^ {2}quorum-probe \[?([a-z]+)\]? .*(?:\n {6}.*)*\[options\]$/gm);
  const names = [...usage].map(([, name = '']) => name);
  const helps = await Promise.all(
    names.map(async (name) => (await runRelease(release, [name, '--help'])).stdout),
  );
  return Object.fromEntries(names.map((name, at) => [name, parseOptions(helps[at] ?? '')]));
}

function parseOptions(help: string): Contract {
  const options = help.matchAll(
    /^ {2}(?:(-\w), )?(--[a-z-]+)(?: (\S+))?(?:$| {2,})((?:.*)(?:\n {20,}\S.*)*)/gm,
  );
  return Object.fromEntries(
    [...options].flatMap(([, short, long = '', form, about = '']) => {
      const takes = form === undefined ? 'nothing' : form.replace(/[^|a-z-]*[A-Z][^|]*/g, 'value');
      const byDefault = /\((\S+)\)(?:\s+\[\w+\])?$/.exec(about)?.[1];
      const option = byDefault === undefined ? takes : { takes, default: byDefault };
      return [short, long].flatMap((name) => (name === undefined ? [] : [[name, option]]));
    }),
  );
}

/** The command lines whose exit codes are recorded. */
const INVOCATIONS = [
  ['scan', ...POD_ARGUMENTS],
  ['scan', '--json', '--proc', POD, '--profile', 'etcd'],
  ['scan', '--proc', '/nowhere'],
  ['scan', '--nonsense'],
  ['--config', '/nowhere'],
];

async function readExitCodes(release: Release): Promise<Contract> {
  const ends = await Promise.all(
    INVOCATIONS.map(async (argv): Promise<[string, string]> => {
      const { status, stdout } = await runRelease(release, argv);
      const words = argv.join(' ').replaceAll(POD, 'POD');
      return [words, `${status}, ${stdout === '' ? 'silent' : 'with output'}`];
    }),
  );
  return Object.fromEntries(ends);
}

async function readProfiles(release: Release): Promise<Contract> {
  const [, ...rows] = (await runRelease(release, ['profiles'])).stdout.split('\n');
  return rows.flatMap((row) => /^[a-z-]+(?= {2})/.exec(row)?.[0] ?? []).join('|');
}

const REQUESTS = [
  'GET /livez',
  'GET /readyz',
  'GET /readyz?verbose',
  'GET /readyz?exclude=peers',
  'GET /readyz/quorum-link',
  'GET /readyz/nonsense',
  'GET /healthz',
  'GET /healthz application/json',
  'HEAD /readyz',
  'POST /readyz',
  'GET /metrics',
  'GET /api/v1/report',
  'GET /api/v1/report/schema',
  'GET /api/v1/events',
  'GET /api/v1/events text/event-stream',
  'GET /api/v1/stream',
  'GET /',
  'GET /nonsense',
];

/**
 * Starts a probe on loopback, and records its routes, metrics, log and the JSON fields that have no
 * schema.
 */
async function readEndpoints(release: Release): Promise<Record<string, Contract>> {
  const { log, get, kill } = await startProbe(release, POD_ARGUMENTS);
  try {
    await log.until(({ kind, to }) => kind === 'ready' && to !== 'false');
    const routes = REQUESTS.map(async (request): Promise<[string, string]> => {
      const [method = '', path = '', accept = '*/*'] = request.split(' ');
      const ending = new AbortController();
      const { status, headers } = await get(path, {
        method,
        headers: { accept },
        signal: ending.signal,
      });
      ending.abort();
      return [request, `${status} ${headers.get('content-type')?.split(';')[0] ?? ''}`.trim()];
    });
    const health = get('/healthz', { headers: { accept: 'application/json' } });
    const contract = {
      routes: Object.fromEntries(await Promise.all(routes)),
      health: describeFields(await (await health).json()),
      events: describeFields(await (await get('/api/v1/events')).json()),
      metrics: parseMetrics(await (await get('/metrics')).text()),
    };
    kill('SIGTERM');
    await log.ended();
    return { ...contract, log: describeLog(log.lines) };
  } finally {
    kill('SIGKILL');
  }
}

/** Returns each metric with its labels and their enumerated values. */
function parseMetrics(text: string): Contract {
  const metrics: Record<string, Record<string, string>> = {};
  let labels: Record<string, string> = {};
  for (const line of text.split('\n')) {
    const metric = /^# TYPE (\S+ \S+)/.exec(line)?.[1];
    if (metric !== undefined) {
      labels = {};
      metrics[metric] = labels;
    }
    const series = line.startsWith('#') ? [] : line.matchAll(/([a-z_]+)="([^"]*)"/g);
    for (const [, label = '', value = ''] of series) {
      const words = labels[label] ?? '';
      const isNew = /^[a-z][a-z-]*$/.test(value) && !words.split('|').includes(value);
      labels[label] = isNew ? [words, value].filter((word) => word !== '').join('|') : words;
    }
  }
  return metrics;
}

/** Returns the fields of each kind of log line. */
function describeLog(lines: readonly LogLine[]): Contract {
  return Object.fromEntries(
    lines.map((line) => [
      'kind' in line ? 'transition' : String(line['msg']),
      describeFields(line),
    ]),
  );
}

/** Returns the names and types of a JSON value's fields. */
export function describeFields(value: unknown): Contract {
  if (value === null) return '';
  if (typeof value !== 'object') return typeof value;
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) =>
      Array.isArray(field)
        ? [`${name}[]`, describeFields(field[0] ?? null)]
        : [name, describeFields(field)],
    ),
  );
}

interface Schema {
  readonly type?: string | readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema | boolean;
  readonly prefixItems?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly enum?: readonly unknown[];
  readonly examples?: readonly unknown[];
  readonly const?: unknown;
}

/**
 * Returns the fields of each published output schema. Profiles are inputs, so stored-inputs.ts
 * covers them.
 */
function readSchemas(release: Release): Contract {
  const manifest = readJson(join(release.installed, 'package.json'));
  const known = new Map<string, string>();
  const schemas: Record<string, Contract> = {};
  for (const [entry, file] of Object.entries<string>(manifest['exports'])) {
    const name = /^\.\/(\w+)\.schema\.json$/.exec(entry)?.[1];
    if (name === undefined || name === 'profile') continue;
    const fields = describeSchema(readJson(join(release.installed, file)), known);
    known.set(JSON.stringify(fields), name);
    schemas[name] = fields;
  }
  return schemas;
}

/**
 * `known` maps earlier schemas to their names, so that an embedded schema is recorded only once.
 */
function describeSchema(schema: Schema, known: ReadonlyMap<string, string>): Contract {
  if (schema.anyOf !== undefined)
    return mergeAlternatives(schema.anyOf.map((one) => describeSchema(one, known)));
  const items = getItemSchema(schema);
  if (items !== undefined) return { '[]': describeSchema(items, known) };
  if (schema.properties !== undefined) {
    const shape = Object.fromEntries(
      Object.entries(schema.properties).map(([name, field]) => {
        const each = getItemSchema(field);
        return each === undefined
          ? [name, describeSchema(field, known)]
          : [`${name}[]`, describeSchema(each, known)];
      }),
    );
    return known.get(JSON.stringify(shape)) ?? shape;
  }
  if (typeof schema.additionalProperties === 'object') {
    return { '*': describeSchema(schema.additionalProperties, known) };
  }
  const types = [schema.type ?? []].flat();
  const words = schema.enum ?? schema.examples ?? [];
  const values = [...words, ...('const' in schema ? [schema.const] : [])];
  return [...new Set([...types, ...values.map(String)])].join('|');
}

/** Returns the schema of an array's items. The items of our tuples all have the same type. */
function getItemSchema({ items, prefixItems }: Schema): Schema | undefined {
  return prefixItems?.[0] ?? (typeof items === 'object' ? items : undefined);
}

/**
 * Merges the alternatives of `anyOf`. If some are objects, the scalar alternatives get the empty
 * key.
 */
function mergeAlternatives(shapes: readonly Contract[]): Contract {
  const texts = shapes.filter((shape) => typeof shape === 'string').join('|');
  const objects = shapes.filter((shape) => typeof shape !== 'string');
  return objects.length === 0 ? texts : Object.assign({}, ...objects, { '': texts });
}

/** Returns the alerting and recording rules, with the labels that a route or silence may match. */
function readRules(release: Release): Contract {
  const { groups } = parse(readFileSync(join(release.deploy, 'prometheus/rules.yaml'), 'utf8'));
  const rules: Record<string, Contract> = {};
  for (const group of groups) {
    for (const { alert, record, labels = {} } of group.rules) {
      // The further rules of one alert differ in their reason.
      const name = alert ?? record;
      rules[name in rules ? `${name} ${labels.reason}` : name] = labels;
    }
  }
  return rules;
}

/** Which pods and ports are scraped, and the labels that each target gets. */
function readTargets({ deploy }: Release): Contract {
  const files = ['prometheus/podmonitor.yaml', 'prometheus/scrape-config.yaml'];
  return Object.fromEntries(
    files.map((file) => {
      const text = readFileSync(join(deploy, file), 'utf8');
      const all = (pattern: RegExp) => [
        ...new Set([...text.matchAll(pattern)].map(([, found]) => found)),
      ];
      return [
        file,
        {
          labels: all(/(?:targetLabel|target_label): (\w+)/g).join('|'),
          pods: all(/^ +(quorum-probe: \w+)$/gm).join('|'),
          ports: all(/- port: (\S+)/g).join('|'),
        },
      ];
    }),
  );
}

/**
 * Returns the ports, probes, variables and StatefulSet settings of each component, example and Helm
 * values file.
 */
function readManifests({ deploy }: Release): Contract {
  const files = readdirSync(deploy, { recursive: true, encoding: 'utf8' })
    .filter((path) => /^(?:components|examples|helm|istio)\/.*\.yaml$/.test(path))
    .sort();
  const contracts: Record<string, Record<string, string>> = {};
  for (const file of files) {
    const isFolder = /^(?:components|examples)\//.test(file);
    const name = isFolder ? file.split('/').slice(0, 2).join('/') : file;
    const contract = contracts[name] ?? {};
    contracts[name] = contract;
    for (const document of parseAllDocuments(readFileSync(join(deploy, file), 'utf8'))) {
      visit(document, {
        Map(_, map) {
          const { name: own, value, containerPort, httpGet, ...rest } = map.toJS(document);
          if (containerPort !== undefined) contract[`port ${own}`] = String(containerPort);
          if (httpGet !== undefined) contract[`probe ${httpGet.path}`] = String(httpGet.port);
          if (/^QUORUM_PROBE/.test(String(own))) contract[own] = String(value ?? '');
          for (const setting of ['podManagementPolicy', 'minReadySeconds']) {
            if (setting in rest) contract[setting] = String(rest[setting]);
          }
        },
      });
    }
  }
  return contracts;
}

/** The chart's values with their defaults. */
function readChart({ deploy }: Release): Contract {
  const file = join(deploy, 'chart/values.yaml');
  return existsSync(file) ? describeValues(parse(readFileSync(file, 'utf8'))) : {};
}

function describeValues(value: unknown): Contract {
  if (typeof value !== 'object' || value === null) return String(value ?? '');
  return Object.fromEntries(
    Object.entries(value).map(([name, own]) => [name, describeValues(own)]),
  );
}

function readPackage(release: Release): Contract {
  const { bin, exports, scripts, engines } = readJson(join(release.installed, 'package.json'));
  return {
    bin: Object.keys(bin).join('|'),
    exports: Object.keys(exports).join('|'),
    scripts: Object.keys(scripts).join('|'),
    node: engines.node,
  };
}

function readJson(path: string) {
  return JSON.parse(readFileSync(path, 'utf8'));
}

/** Lists the paths that are missing or changed in `current`. Additions are allowed. */
export function findMissing(
  current: Contract | undefined,
  released: Contract,
  path = '',
): string[] {
  if (current === undefined) return [`${path}: gone`];
  if (typeof released === 'string') {
    if (released === '' || typeof current !== 'string') return [];
    const [was, is] = [released.split('|'), current.split('|')];
    const lost = was.filter((one) => !is.includes(one)).map((one) => `${path}: no longer ${one}`);
    // A field that becomes nullable breaks clients that expect a value.
    const isHole = is.includes('null') && !was.includes('null');
    return isHole ? [...lost, `${path}: may be null`] : lost;
  }
  const fields = typeof current === 'string' ? {} : current;
  return Object.entries(released).flatMap(([name, contract]) =>
    findMissing(
      Object.hasOwn(fields, name) ? fields[name] : undefined,
      contract,
      `${path}/${name}`,
    ),
  );
}
