/**
 * What a release offers its users, as a plain value: read from its built program, its package, its
 * manifests and what it serves, never from its sources. See `missingFrom` for what must stay.
 */
import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseAllDocuments, visit } from 'yaml';
import { followLog, type LogLine } from '../support/agent-log.ts';
import { CAPTURES } from '../support/captures.ts';

/** What is there by name; a text names the alternatives that it may be, with `|`, or is empty for any. */
export type Offer = string | { readonly [name: string]: Offer };

export interface Release {
  /** The folder with `package.json` and `dist/` as they are installed. */
  readonly installed: string;
  /** Its folder `deploy/`. */
  readonly deploy: string;
}

export interface Ran {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the program to its end, with nothing of this process's environment. */
export async function runs(
  release: Pick<Release, 'installed'>,
  argv: readonly string[],
  { input = '', env = {} }: { input?: string; env?: Record<string, string> } = {},
): Promise<Ran> {
  const child = spawn(process.execPath, [programOf(release), ...argv], { env });
  // A program that refuses its arguments does not read.
  child.stdin.on('error', () => {}).end(input);
  const [stdout, stderr, status] = await Promise.all([
    textOf(child.stdout),
    textOf(child.stderr),
    new Promise<number | null>((resolve) => child.on('close', resolve)),
  ]);
  return { status, stdout, stderr };
}

async function textOf(stream: NodeJS.ReadableStream): Promise<string> {
  let text = '';
  for await (const part of stream.setEncoding('utf8')) text += part;
  return text;
}

function programOf({ installed }: Pick<Release, 'installed'>): string {
  return join(installed, 'dist/main.js');
}

/** The pod that is served and scanned: a follower of three, in the shape of `/proc`. */
const POD = join(CAPTURES, 'zookeeper/none-ipv4/healthy/0');
const MEMBERS = '10.96.6.11,10.96.7.10,10.96.8.10';
const POD_WORDS = ['--proc', POD, '--pod-ip', '10.96.8.10', '--members', MEMBERS];

export async function offerOf(release: Release): Promise<Readonly<Record<string, Offer>>> {
  const [commands, exits, profiles, served] = await Promise.all([
    commandsOf(release),
    exitsOf(release),
    profilesOf(release),
    servedBy(release),
  ]);
  return {
    commands,
    exits,
    profiles,
    ...served,
    schemas: schemasOf(release),
    rules: rulesOf(release),
    targets: targetsOf(release),
    manifests: manifestsOf(release),
    chart: chartOf(release),
    package: packageOf(release),
  };
}

/** Every command with its options: `value` is what a user chooses, `= ` begins the default. */
async function commandsOf(release: Release): Promise<Offer> {
  const overview = (await runs(release, ['--help'])).stdout;
  const usage = overview.matchAll(/^ {2}quorum-probe \[?([a-z]+)\]? .*\[options\]$/gm);
  const names = [...usage].map(([, name = '']) => name);
  const helps = await Promise.all(
    names.map(async (name) => (await runs(release, [name, '--help'])).stdout),
  );
  return Object.fromEntries(names.map((name, at) => [name, optionsIn(helps[at] ?? '')]));
}

function optionsIn(help: string): Offer {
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

/** How a shell sees the program end. */
const INVOCATIONS = [
  ['scan', ...POD_WORDS],
  ['scan', '--json', '--proc', POD, '--profile', 'etcd'],
  ['scan', '--proc', '/nowhere'],
  ['scan', '--nonsense'],
  ['--config', '/nowhere'],
];

async function exitsOf(release: Release): Promise<Offer> {
  const ends = await Promise.all(
    INVOCATIONS.map(async (argv): Promise<[string, string]> => {
      const { status, stdout } = await runs(release, argv);
      const words = argv.join(' ').replaceAll(POD, 'POD');
      return [words, `${status}, ${stdout === '' ? 'silent' : 'with output'}`];
    }),
  );
  return Object.fromEntries(ends);
}

async function profilesOf(release: Release): Promise<Offer> {
  const [, ...rows] = (await runs(release, ['profiles'])).stdout.split('\n');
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

/** Routes, metrics, fields of the JSON that has no schema, and the log, from one probe on loopback. */
async function servedBy(release: Release): Promise<Record<string, Offer>> {
  const argv = ['serve', ...POD_WORDS, '--settle', '0s', '--listen', '127.0.0.1:0'];
  const child = spawn(process.execPath, [programOf(release), ...argv], {
    env: {},
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const log = followLog(child);
    const { port } = await log.watching();
    const get = (path: string, init: RequestInit = {}) =>
      fetch(`http://127.0.0.1:${port}${path}`, init);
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
    const offer = {
      routes: Object.fromEntries(await Promise.all(routes)),
      health: fieldsOf(await (await health).json()),
      events: fieldsOf(await (await get('/api/v1/events')).json()),
      metrics: metricsIn(await (await get('/metrics')).text()),
    };
    child.kill('SIGTERM');
    await log.ended();
    return { ...offer, log: logOf(log.lines) };
  } finally {
    child.kill('SIGKILL');
  }
}

/** Each metric with its labels, and those of their values that are words of ours. */
function metricsIn(text: string): Offer {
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

/** The fields of each kind of line. */
function logOf(lines: readonly LogLine[]): Offer {
  return Object.fromEntries(
    lines.map((line) => ['kind' in line ? 'transition' : String(line['msg']), fieldsOf(line)]),
  );
}

function fieldsOf(value: unknown): Offer {
  if (value === null) return '';
  if (typeof value !== 'object') return typeof value;
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) =>
      Array.isArray(field) ? [`${name}[]`, fieldsOf(field[0] ?? null)] : [name, fieldsOf(field)],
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

/** The fields of each JSON that the program writes; a profile is read, which the stored ones show. */
function schemasOf(release: Release): Offer {
  const manifest = jsonOf(join(release.installed, 'package.json'));
  const known = new Map<string, string>();
  const schemas: Record<string, Offer> = {};
  for (const [entry, file] of Object.entries<string>(manifest['exports'])) {
    const name = /^\.\/(\w+)\.schema\.json$/.exec(entry)?.[1];
    if (name === undefined || name === 'profile') continue;
    const fields = shapeOf(jsonOf(join(release.installed, file)), known);
    known.set(JSON.stringify(fields), name);
    schemas[name] = fields;
  }
  return schemas;
}

/** `known` has the schemas that others include, as they include them: whole. */
function shapeOf(schema: Schema, known: ReadonlyMap<string, string>): Offer {
  if (schema.anyOf !== undefined) return eitherOf(schema.anyOf.map((one) => shapeOf(one, known)));
  const items = itemsOf(schema);
  if (items !== undefined) return { '[]': shapeOf(items, known) };
  if (schema.properties !== undefined) {
    const shape = Object.fromEntries(
      Object.entries(schema.properties).map(([name, field]) => {
        const each = itemsOf(field);
        return each === undefined
          ? [name, shapeOf(field, known)]
          : [`${name}[]`, shapeOf(each, known)];
      }),
    );
    return known.get(JSON.stringify(shape)) ?? shape;
  }
  if (typeof schema.additionalProperties === 'object') {
    return { '*': shapeOf(schema.additionalProperties, known) };
  }
  const types = [schema.type ?? []].flat();
  const words = schema.enum ?? schema.examples ?? [];
  const values = [...words, ...('const' in schema ? [schema.const] : [])];
  return [...new Set([...types, ...values.map(String)])].join('|');
}

/** What a list holds; a pair has two of the same. */
function itemsOf({ items, prefixItems }: Schema): Schema | undefined {
  return prefixItems?.[0] ?? (typeof items === 'object' ? items : undefined);
}

/** Texts become alternatives of one; an object that may be something else says so. */
function eitherOf(shapes: readonly Offer[]): Offer {
  const texts = shapes.filter((shape) => typeof shape === 'string').join('|');
  const objects = shapes.filter((shape) => typeof shape !== 'string');
  return objects.length === 0 ? texts : Object.assign({}, ...objects, { '': texts });
}

/** Alerts and records, with the labels that a route or a silence may name. */
function rulesOf(release: Release): Offer {
  const { groups } = parse(readFileSync(join(release.deploy, 'prometheus/rules.yaml'), 'utf8'));
  const rules: Record<string, Offer> = {};
  for (const group of groups) {
    for (const { alert, record, labels = {} } of group.rules) rules[alert ?? record] = labels;
  }
  return rules;
}

/** Which pods and ports are scraped, and the labels that each target gets. */
function targetsOf({ deploy }: Release): Offer {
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
 * The folders that an overlay names, and the values for Helm: the ports, probes and variables of the
 * containers, and what they set in a StatefulSet.
 */
function manifestsOf({ deploy }: Release): Offer {
  const files = readdirSync(deploy, { recursive: true, encoding: 'utf8' })
    .filter((path) => /^(?:components|examples|helm|istio)\/.*\.yaml$/.test(path))
    .sort();
  const offers: Record<string, Record<string, string>> = {};
  for (const file of files) {
    const isFolder = /^(?:components|examples)\//.test(file);
    const name = isFolder ? file.split('/').slice(0, 2).join('/') : file;
    const offer = offers[name] ?? {};
    offers[name] = offer;
    for (const document of parseAllDocuments(readFileSync(join(deploy, file), 'utf8'))) {
      visit(document, {
        Map(_, map) {
          const { name: own, value, containerPort, httpGet, ...rest } = map.toJS(document);
          if (containerPort !== undefined) offer[`port ${own}`] = String(containerPort);
          if (httpGet !== undefined) offer[`probe ${httpGet.path}`] = String(httpGet.port);
          if (/^QUORUM_PROBE/.test(String(own))) offer[own] = String(value ?? '');
          for (const setting of ['podManagementPolicy', 'minReadySeconds']) {
            if (setting in rest) offer[setting] = String(rest[setting]);
          }
        },
      });
    }
  }
  return offers;
}

/** The chart's values with their defaults. */
function chartOf({ deploy }: Release): Offer {
  const file = join(deploy, 'chart/values.yaml');
  return existsSync(file) ? valuesOf(parse(readFileSync(file, 'utf8'))) : {};
}

function valuesOf(value: unknown): Offer {
  if (typeof value !== 'object' || value === null) return String(value ?? '');
  return Object.fromEntries(Object.entries(value).map(([name, own]) => [name, valuesOf(own)]));
}

function packageOf(release: Release): Offer {
  const { bin, exports, scripts, engines } = jsonOf(join(release.installed, 'package.json'));
  return {
    bin: Object.keys(bin).join('|'),
    exports: Object.keys(exports).join('|'),
    scripts: Object.keys(scripts).join('|'),
    node: engines.node,
  };
}

function jsonOf(path: string) {
  return JSON.parse(readFileSync(path, 'utf8'));
}

/** What `then` has and `now` lacks or has otherwise, by where it stands. What is new is no matter. */
export function missingFrom(now: Offer | undefined, then: Offer, path = ''): string[] {
  if (now === undefined) return [`${path}: gone`];
  if (typeof then === 'string') {
    if (then === '' || typeof now !== 'string') return [];
    const [was, is] = [then.split('|'), now.split('|')];
    const lost = was.filter((one) => !is.includes(one)).map((one) => `${path}: no longer ${one}`);
    // Whoever reads a value that was always there does not expect none.
    const isHole = is.includes('null') && !was.includes('null');
    return isHole ? [...lost, `${path}: may be null`] : lost;
  }
  const fields = typeof now === 'string' ? {} : now;
  return Object.entries(then).flatMap(([name, offer]) =>
    missingFrom(Object.hasOwn(fields, name) ? fields[name] : undefined, offer, `${path}/${name}`),
  );
}
