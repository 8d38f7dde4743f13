import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import {
  diagnosisSchema,
  type EnsembleDiagnosis,
} from '../../../../src/cli/diagnose/analyze/schema.ts';
import {
  createProcessDependencies,
  type DiagnoseResult,
  runDiagnoseWith,
} from '../../../cli/diagnose/fake-cluster.ts';
import { eventually } from '../../../support/eventually.ts';
import { formatSeconds } from './case.ts';
import { kubectl, runKubectl } from './kubernetes.ts';

/** A temporary folder for the current test file. */
export const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-diagnose-'));
after(() => rmSync(folder, { recursive: true }));

export const ZOOKEEPER = 'statefulset/zookeeper';
export const HEALTHY = /^HEALTHY {2}3 of 3 voters in quorum/;

/** The time limit for a new ensemble to start serving. */
export const START_MS = 240_000;
/**
 * ZooKeeper drops a silent peer only after syncLimit, and the JVM caches DNS answers for 30
 * seconds.
 */
export const DETECTION_TIMEOUT_MS = 180_000;

export interface Timed extends Omit<DiagnoseResult, 'calls'> {
  readonly ms: number;
}

/** Diagnoses a StatefulSet of a namespace with the kubectl on the PATH. */
export async function diagnose(
  namespace: string,
  args: readonly string[] = [],
  target = ZOOKEEPER,
): Promise<Timed> {
  const startMs = performance.now();
  const ran = await runDiagnoseWith([target, '-n', namespace, ...args], (flags) => ({
    ...createProcessDependencies('kubectl', flags),
    delay: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  }));
  return { ...ran, ms: performance.now() - startMs };
}

/**
 * Repeats the diagnosis until it is healthy and satisfies `isWanted`, and returns its JSON output.
 */
export function waitForHealthyDiagnosis(
  namespace: string,
  args: readonly string[] = [],
  isWanted: (diagnosed: EnsembleDiagnosis) => boolean = () => true,
): Promise<EnsembleDiagnosis> {
  return eventually({
    what: 'the diagnosis is healthy and meets the condition',
    withinMs: DETECTION_TIMEOUT_MS,
    async check() {
      const { out, error, ms } = await diagnose(namespace, [...args, '--json']);
      assert.equal(error, '');
      const diagnosed = diagnosisSchema.parse(JSON.parse(out));
      const { health, summary, gaps } = diagnosed;
      if (health === 'healthy' && isWanted(diagnosed)) return diagnosed;
      console.log(`  ${formatSeconds(ms / 1_000)}: ${[summary, ...gaps].join('\n    ')}`);
      return null;
    },
  });
}

export interface Expected {
  readonly line: RegExp;
  readonly code: number;
  readonly withinMs?: number;
  readonly args?: readonly string[];
  readonly target?: string;
  /** A pattern that the whole output must match. */
  readonly text?: RegExp;
  /** Runs before each attempt. */
  readonly first?: () => Promise<unknown>;
}

/**
 * Repeats the diagnosis until the first line matches, and returns a summary for the results table.
 */
export async function waitForFirstLine(
  namespace: string,
  {
    line,
    code,
    withinMs = DETECTION_TIMEOUT_MS,
    args = [],
    target = ZOOKEEPER,
    text,
    first,
  }: Expected,
): Promise<string> {
  let last = '';
  const ran = await eventually({
    what: `the first line is ${line.source}`,
    withinMs,
    async check() {
      await first?.();
      const one = await diagnose(namespace, args, target);
      if (one.first !== last)
        console.log(`  ${formatSeconds(one.ms / 1_000)}: ${one.first}${one.error}`);
      last = one.first;
      return line.test(one.first) ? one : null;
    },
  });
  console.log(ran.out.replace(/^/gm, '    '));
  assert.equal(ran.code, code, ran.out);
  if (text !== undefined) assert.match(ran.out, text);
  return `"${ran.first}" in ${formatSeconds(ran.ms / 1_000)}`;
}

/** One rule of a Role. */
export interface PolicyRule {
  readonly groups?: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
}

/**
 * Writes a kubeconfig for a user that has only the given RBAC permissions, and returns its path.
 */
export async function createKubeconfig(
  namespace: string,
  name: string,
  permissions: readonly PolicyRule[],
): Promise<string> {
  const metadata = { name };
  const rules = permissions.map(({ groups = [''], resources, verbs }) => ({
    apiGroups: groups,
    resources,
    verbs,
  }));
  const api = 'rbac.authorization.k8s.io';
  const objects = [
    { apiVersion: `${api}/v1`, kind: 'Role', metadata, rules },
    {
      apiVersion: `${api}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: api, kind: 'Role', name },
      subjects: [{ apiGroup: api, kind: 'User', name }],
    },
  ];
  for (const object of objects) {
    await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(object));
  }
  const config = JSON.parse(
    await kubectl(['config', 'view', '--raw', '--flatten', '--output=json']),
  );
  for (const { user } of config.users) user.as = name;
  const path = join(folder, `${name}.json`);
  writeFileSync(path, JSON.stringify(config));
  return path;
}

export const PODS: PolicyRule = { resources: ['pods'], verbs: ['get', 'list'] };
export const EXEC: PolicyRule = { resources: ['pods/exec'], verbs: ['create'] };
export const STATEFUL_SETS: PolicyRule = {
  groups: ['apps'],
  resources: ['statefulsets'],
  verbs: ['get'],
};
export const FORWARD: PolicyRule = { resources: ['pods/portforward'], verbs: ['get', 'create'] };
