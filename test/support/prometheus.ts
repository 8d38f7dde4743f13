import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import type { RuleFile } from '../../deploy/generate/prometheus/rules.ts';
import { eventually } from './eventually.ts';
import { freePort } from './free-port.ts';
import { startProgram } from './programs.ts';
import { toolPath } from './tools.ts';

/** One series of a query result, with its labels and its value as Prometheus prints it. */
export interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: string;
}

/** A client for the Prometheus API. */
export interface Prometheus {
  /** Evaluates a PromQL expression at `atSeconds`, or by default at the current time. */
  query(expression: string, atSeconds?: number): Promise<readonly Series[]>;
  /**
   * Repeats a query until the result meets a condition. Throws with the last result at the timeout.
   */
  until(
    expression: string,
    withinMs: number,
    condition: (answer: readonly Series[]) => boolean,
  ): Promise<readonly Series[]>;
  /** Returns the firing alerts with their annotations. */
  alerts(): Promise<readonly Alert[]>;
  groups(): Promise<readonly RuleGroup[]>;
  /** Returns the number of series that Prometheus has in memory. */
  headSeries(): Promise<number>;
}

const texts = z.record(z.string(), z.string());
const vector = z.object({
  result: z.array(
    z
      .object({ metric: texts, value: z.tuple([z.number(), z.string()]) })
      .transform(({ metric, value }): Series => ({ labels: metric, value: value[1] })),
  ),
});
const alert = z.object({ state: z.string(), labels: texts, annotations: texts });
const ruleGroup = z.object({
  name: z.string(),
  /** Seconds that the last evaluation took. vmalert omits them. */
  evaluationTime: z.number().default(0),
  rules: z.array(z.object({ name: z.string(), health: z.string() })),
});
const status = z.object({ headStats: z.object({ numSeries: z.number() }) });

export type Alert = z.infer<typeof alert>;
export type RuleGroup = z.infer<typeof ruleGroup>;

/** Creates a client. `get` returns the response body for a path, regardless of the status. */
export function createPrometheusClient(get: (path: string) => Promise<string>): Prometheus {
  const ask = async <T>(path: string, data: z.ZodType<T>): Promise<T> => {
    const text = await get(`/api/v1/${path}`);
    const answer = z.object({ data }).safeParse(JSON.parse(text));
    if (!answer.success) throw new Error(`Prometheus answers to ${path}: ${text}`);
    return answer.data.data;
  };
  const query: Prometheus['query'] = async (expression, atSeconds) => {
    const time = atSeconds === undefined ? '' : `&time=${atSeconds}`;
    return (await ask(`query?query=${encodeURIComponent(expression)}${time}`, vector)).result;
  };
  return {
    query,
    until: (expression, withinMs, condition) =>
      eventually({
        what: expression,
        withinMs,
        async check() {
          const answer = await query(expression);
          if (condition(answer)) return answer;
          throw new Error(`the last answer is ${JSON.stringify(answer)}`);
        },
      }),
    async alerts() {
      const { alerts } = await ask('alerts', z.object({ alerts: z.array(alert) }));
      return alerts.filter(({ state }) => state === 'firing');
    },
    groups: async () => (await ask('rules', z.object({ groups: z.array(ruleGroup) }))).groups,
    headSeries: async () => (await ask('status/tsdb', status)).headStats.numSeries,
  };
}

/** The program, the rules and the remaining contents of prometheus.yml. */
export interface Configuration {
  /** The rules, or the text of a rule file. */
  readonly rules: RuleFile | string;
  readonly global: Readonly<Record<string, string>>;
  readonly scrape_configs: readonly unknown[];
  readonly alerting?: unknown;
  /** The default is Debian's Prometheus. */
  readonly program?: string;
}

/** The location of a local Prometheus. */
export interface PrometheusLocation {
  /** The data folder, which is removed when Prometheus stops. */
  readonly folder: string;
  /** `HOST:PORT` */
  readonly listen: string;
  /** Wraps a command so that it runs in the same network namespace. */
  readonly inside: (command: readonly string[]) => readonly string[];
  readonly get: (url: string) => Promise<string>;
}

export interface LocalPrometheus extends Prometheus {
  readonly pid: number;
  stop(): Promise<void>;
}

const READY_MS = 60_000;

/** Starts Prometheus, by default on loopback, and waits until it responds. */
export async function startPrometheus(
  { rules, program: path = toolPath('prometheus'), ...rest }: Configuration,
  place?: PrometheusLocation,
): Promise<LocalPrometheus> {
  const { folder, listen, inside, get } = place ?? (await onLoopback());
  // Objects are written as JSON, which is also valid YAML.
  const write = (name: string, content: unknown): string => {
    writeFileSync(
      join(folder, name),
      typeof content === 'string' ? content : JSON.stringify(content),
    );
    return join(folder, name);
  };
  const rule_files = [write('rules.yml', rules)];
  const program = startProgram(
    inside([
      path,
      `--config.file=${write('prometheus.yml', { ...rest, rule_files })}`,
      `--storage.tsdb.path=${join(folder, 'data')}`,
      `--web.listen-address=${listen}`,
      '--log.level=error',
    ]),
  );
  const stop = async (): Promise<void> => {
    await program.stop();
    rmSync(folder, { recursive: true });
  };
  const prometheus = createPrometheusClient((path) => get(`http://${listen}${path}`));
  try {
    await prometheus.until('vector(1)', READY_MS, (answer) => answer.length === 1);
  } catch (error) {
    await stop();
    throw error;
  }
  return { ...prometheus, pid: program.pid, stop };
}

async function onLoopback(): Promise<PrometheusLocation> {
  return {
    folder: mkdtempSync(join(tmpdir(), 'quorum-probe-prometheus-')),
    listen: `127.0.0.1:${await freePort()}`,
    inside: (command) => command,
    get: async (url) => await (await fetch(url)).text(),
  };
}
