/**
 * Asks a pod's sidecar for its checks of a stop. Only the sidecar can test the other voters' election
 * ports, see the voters of other StatefulSets, and watch the ensemble between two inspections.
 */

import * as z from 'zod';
import { sendHttpGetWithLimits } from '../../common/io/bounded-get.ts';
import {
  CHECK_RESULTS,
  leaveCheckUnknown,
  type StopCheck,
} from '../../common/model/stop-checks.ts';
import { ROLLOUT_RISKS } from '../../common/problems/rollout-risks.ts';
import { tryParseJson } from '../../common/util/pure/json-fields.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import { findQuorumProbeSidecar } from '../diagnose/collect/detect-profile.ts';
import { withPortForward } from '../diagnose/collect/query-pod.ts';
import { sendWithTlsFallback } from '../diagnose/collect/query-sidecar.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import { isForbiddenReason, type Kubectl } from '../kubectl/kubectl.ts';
import type { PodObject } from '../kubectl/objects.ts';
import { summarizeContainer } from '../kubectl/pods.ts';

export interface SidecarAnswer {
  /** A later release may add checks, so their names are not limited. */
  readonly checks: readonly StopCheck<string>[];
  /** False if the checks only say why the sidecar could not be asked. */
  readonly hasAnswered: boolean;
  /**
   * False while a rollout adds, removes or secures the sidecars. A sidecar then misses the reports of
   * members that work.
   */
  readonly arePeersAlike: boolean;
  /** True if the sidecar has been given a login or TLS settings for its server. */
  readonly hasCredentials: boolean;
}

/** The name of the one check that stands for an answer without a list of checks, or for no answer. */
const WHOLE_ANSWER = 'sidecar';

/**
 * The request has no `wait` parameter, so it announces nothing. In ambient mode, a leader waits up to
 * four seconds for its followers' tests, and a busy node and the port-forward add to that.
 */
const REQUEST = {
  host: '127.0.0.1',
  path: '/stop-allowed?format=json',
  timeoutMs: 10_000,
  maxBytes: 65_536,
  acceptedStatus: 503,
};

/** Resolves to null if the pod has no sidecar. `hasReported` is true if this rollout has read its report. */
export async function askSidecarAboutStop(
  kubectl: Kubectl,
  { located, parsed, steadyMembers }: EnsembleInspectionResult,
  { name: podName, hasReported }: { readonly name: string; readonly hasReported: boolean },
): Promise<SidecarAnswer | null> {
  const sidecars = located.pods.map((pod) => ({
    pod,
    name: pod.metadata.name,
    sidecar: findQuorumProbeSidecar(pod, parsed.settings.profile),
    isReadable: parsed.members.some(
      ({ name, probe }) => name === pod.metadata.name && probe !== null,
    ),
  }));
  const own = sidecars.find(({ name }) => name === podName);
  if (!own?.sidecar) return null;
  const { container, port } = own.sidecar;
  const status = [
    ...(own.pod.status.containerStatuses ?? []),
    ...(own.pod.status.initContainerStatuses ?? []),
  ].find(({ name }) => name === container.name);
  const isDown = status?.state?.waiting !== undefined || status?.state?.terminated !== undefined;
  const answer = isDown
    ? describeMissingAnswer('its container is not running', false)
    : await requestAnswer(kubectl, own.pod, port, hasReported);
  return {
    ...(typeof answer === 'string'
      ? { checks: parseSidecarChecks(answer), hasAnswered: true }
      : { checks: [answer], hasAnswered: false }),
    arePeersAlike: sidecars
      .filter(({ name }) => steadyMembers.includes(name))
      .every((other) => other.sidecar?.port === port && other.isReadable === own.isReadable),
    hasCredentials: /server[-_](?:client[-_]config|password)/i.test(
      summarizeContainer(container).text,
    ),
  };
}

/** Resolves to the body of the response, or to a check that says why there is none. */
async function requestAnswer(
  kubectl: Kubectl,
  pod: PodObject,
  port: number,
  hasReported: boolean,
): Promise<string | StopCheck<string>> {
  const forwarded = await withPortForward(
    { kubectl, pod },
    port,
    (localPort) =>
      sendWithTlsFallback((client) =>
        sendHttpGetWithLimits({ ...REQUEST, port: localPort, ...(client && { client }) }),
      ),
    ({ response }) => response.kind !== 'body',
  );
  if ('error' in forwarded)
    return describeMissingAnswer(forwarded.error, !isForbiddenReason(forwarded.error));
  const { response, usesTls } = forwarded.response;
  if (response.kind === 'body') return response.text;
  // A sidecar that rejects every request of this command wants a password or a certificate, or does
  // not listen on the address that a port-forward uses.
  const isLate = ['timeout', 'no-route', 'not-asked'].includes(response.kind);
  const wantsLogin = response.kind === 'http-error' && [401, 403].includes(response.status);
  return describeMissingAnswer(response.reason, isLate || (hasReported && !wantsLogin && !usesTls));
}

function describeMissingAnswer(reason: string, mayAnswerLater: boolean): StopCheck<string> {
  const outcome = leaveCheckUnknown(
    mayAnswerLater ? 'pending' : 'not-covered',
    `the sidecar cannot be asked (${reason})`,
  );
  return { name: WHOLE_ANSWER, ...outcome };
}

const text = z.string().transform((value) => sanitizeLine(value));

/** A value that this release does not know must not count as a pass. */
const answerSchema = z.looseObject({
  result: z.string(),
  reason: text,
  checks: z
    .array(
      z.looseObject({
        name: text,
        result: z.enum(CHECK_RESULTS).catch('unknown'),
        reason: text,
        risk: z.enum(ROLLOUT_RISKS).nullable().catch(null),
      }),
    )
    .catch([]),
  notCovered: z.array(z.string()).catch([]),
});

export function parseSidecarChecks(body: string): StopCheck<string>[] {
  const answer = answerSchema.safeParse(tryParseJson(body)).data;
  // A sidecar that is exiting, or that has too many waiting requests, makes no checks.
  if (answer?.result === 'given-up' && answer.checks.length === 0)
    return [{ name: WHOLE_ANSWER, kind: 'failed', reason: answer.reason, risk: null }];
  if (answer === undefined || answer.checks.length === 0)
    return [describeMissingAnswer('its answer is not understood', true)];
  const { checks, notCovered } = answer;
  return checks.map(({ result: known, ...check }) => {
    const unknown = notCovered.includes(check.name) ? 'not-covered' : 'pending';
    return { ...check, kind: known === 'unknown' ? unknown : known };
  });
}
