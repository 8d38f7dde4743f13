/** Reads the names that users' scripts, rules and manifests can depend on from a built checkout. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';

/** Lists of names by group. The last word of a group such as `options of scan` is the owner of its names. */
export type Names = Readonly<Record<string, readonly string[]>>;

const objectSchema = z.record(z.string(), z.unknown());

export function readNames(root: string, program: string): Names {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  const run = (...args: string[]): string =>
    execFileSync(process.execPath, [program, ...args], { encoding: 'utf8', env: {} });
  const reference = read('deploy/REFERENCE.md').split(/^## /m);
  const readTable = (heading: string): string[] =>
    findAll(reference.find((text) => text.startsWith(`${heading}\n`)) ?? '', /^\| `(.+?)`/gm);

  const commands = findAll(run('--help'), /^ {2}quorum-probe \[?([a-z]+)\]? [[a-zP]/gm);
  const options = new Map(
    commands.map((name) => [
      name,
      findAll(run(name, '--help'), /(?<=^ {2}|^ {2}-\w, )(-[\w-]+)/gm),
    ]),
  );
  const metrics = readTable('Metrics').map((text) => findAll(text, /(\w+)/g));
  const rules = read('deploy/prometheus/rules.yaml');
  const { bin, exports = {} } = z
    .object({ bin: objectSchema, exports: objectSchema.optional() })
    .parse(JSON.parse(read('package.json')));

  const groups: [string, readonly string[]][] = [
    ['programs', Object.keys(bin)],
    ['package exports', Object.keys(exports).map((path) => basename(path))],
    ['commands', commands],
    ...[...options].map(([name, flags]): [string, string[]] => [`options of ${name}`, flags]),
    ['variables', (options.get('serve') ?? []).map(toVariable)],
    ['profiles', findAll(run('profiles'), /^([a-z-]+) {2}/gm)],
    ['codes', findAll(run('explain'), /^ {2}([a-z]\S*)$/gm)],
    ['endpoints', readTable('Endpoints')],
    ['checks and verdicts', readTable('Checks')],
    ['reasons for letting go', readTable('Reasons for letting go')],
    ['metrics', metrics.flatMap((names) => names.slice(0, 1))],
    ...metrics.map(([name, ...labels]): [string, string[]] => [`labels of ${name}`, labels]),
    ['target labels', findAll(read('deploy/prometheus/podmonitor.yaml'), /targetLabel: (\w+)/g)],
    ['alerts', findAll(rules, /- alert: (\S+)/g)],
    ['recording rules', findAll(rules, /- record: (\S+)/g)],
    ...['report', 'ensemble', 'hosts', 'diagnosis', 'profile'].map((name): [string, string[]] => [
      `fields of ${name}`,
      listFields(JSON.parse(run('schema', name))),
    ]),
    ['chart values', listValues(parse(read('deploy/chart/values.yaml')))],
    ['shipped files', listShippedFiles(join(root, 'deploy'))],
  ];
  return Object.fromEntries(
    groups
      .filter(([, names]) => names.length > 0)
      .map(([group, names]) => [group, [...new Set(names)].sort()]),
  );
}

function findAll(text: string, pattern: RegExp): string[] {
  return [...new Set([...text.matchAll(pattern)].map(([, name = '']) => name))];
}

function toVariable(flag: string): string {
  return `QUORUM_PROBE_${flag.replace(/^-+/, '').replaceAll('-', '_').toUpperCase()}`;
}

/** Lists the paths in a JSON Schema, such as `quorum.votes`. An embedded report has its own list. */
function listFields(schema: unknown, prefix = ''): string[] {
  const { properties = {}, items, anyOf, oneOf } = objectSchema.safeParse(schema).data ?? {};
  return [
    ...Object.entries(objectSchema.parse(properties)).flatMap(([name, field]) => [
      prefix + name,
      ...(name === 'report' ? [] : listFields(field, `${prefix}${name}.`)),
    ]),
    ...[items, anyOf, oneOf].flat().flatMap((one) => (one ? listFields(one, prefix) : [])),
  ];
}

/** Lists the paths of the chart's values, such as `scrape.interval`. */
function listValues(values: unknown): string[] {
  return Object.entries(objectSchema.parse(values)).flatMap(([section, keys]) =>
    Object.keys(objectSchema.parse(keys)).map((key) => `${section}.${key}`),
  );
}

/** Users name a kustomization by its folder, and the chart only by its values. */
function listShippedFiles(deploy: string): string[] {
  return readdirSync(deploy, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.(?:yaml|json|tmpl)$/.test(path) && !path.startsWith('chart/'))
    .map((path) => (/^(?:components|examples)\//.test(path) ? dirname(path) : path));
}
