// The fixture holds the answers of kube-apiserver and kubectl 1.34, with the policy that 0.5.0 prints.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { type KubectlResult, parseKubectlError } from '../../../src/cli/kubectl/kubectl.ts';
import { parsePods, parseStatefulSetManifests } from '../../../src/cli/kubectl/objects.ts';
import { loadCapturedCluster } from '../diagnose/fake-cluster.ts';
import { ADDRESSES } from '../scan/captures.ts';
import { type FakeMember, type RolloutScenario, runRollout } from './fake-rollout.ts';

const FIXTURE = z
  .object({
    statefulSet: z.unknown(),
    pods: z.record(z.string(), z.unknown()),
    errors: z.record(z.string(), z.string()),
  })
  .parse(
    JSON.parse(readFileSync(new URL('../../fixtures/next-pod.json', import.meta.url), 'utf8')),
  );
export const SET =
  parseStatefulSetManifests([FIXTURE.statefulSet])[0] ?? assert.fail('no StatefulSet');
export const PLAIN = parsePods([FIXTURE.pods['plain']])[0] ?? assert.fail('no pod');
export const WITH_SIDECAR = parsePods([FIXTURE.pods['with-sidecar']])[0] ?? assert.fail('no pod');
export const POLICY = 'quorum-probe-zk-zookeeper';

export const admit = (pod: object): KubectlResult => ({
  kind: 'ok',
  out: Buffer.from(JSON.stringify(pod)),
});
export const fail = (stderr: string) => parseKubectlError(stderr, 1, Buffer.alloc(0));
export const replayError = (name: string) =>
  fail(FIXTURE.errors[name] ?? assert.fail(`no answer ${name}`));

export function listPolicy(name = POLICY) {
  const spec = { matchConditions: [{ expression: 'one.name == "zookeeper"' }] };
  return { mutatingadmissionpolicies: [{ metadata: { name }, spec }] };
}

/** Lists three healthy members that run the fixture's plain pod. */
export function listPlainMembers(): FakeMember[] {
  return Object.values(loadCapturedCluster('none-basic', 'healthy', 'healthy').pods).map(
    (member, at) => ({
      ...member,
      address: ADDRESSES[at] ?? '',
      spec: PLAIN.spec,
      qosClass: 'Guaranteed',
    }),
  );
}

/** Runs `rollout` against an API server that gives `answer` to each dry run. */
export async function run(
  answer: KubectlResult | NonNullable<RolloutScenario['answerDryRun']>,
  scenario: Partial<RolloutScenario> = {},
  ...args: string[]
) {
  const lines: string[] = [];
  const result = await runRollout(
    {
      listMembers: listPlainMembers,
      setSpec: SET.spec,
      answerDryRun: typeof answer === 'function' ? answer : () => answer,
      print: (line) => lines.push(line),
      ...scenario,
    },
    args,
  );
  return { ...result, text: lines.join('\n') };
}
