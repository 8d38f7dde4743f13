/** Asks the API server, with a server-side dry run, whether it would admit a StatefulSet's next pod. */
import { sanitizeLine } from '../../../common/util/terminal.ts';
import type { Kubectl, KubectlResult } from '../../kubectl/kubectl.ts';
import {
  type PodObject,
  parseObjectList,
  parsePods,
  type StatefulSetObject,
} from '../../kubectl/objects.ts';
import {
  buildPodLabels,
  listClaimTemplateNames,
  mayReturnWithOldTemplate,
  readOrdinal,
} from '../../kubectl/stateful-set.ts';
import { type ExceededQuota, parseExceededQuota } from './quota.ts';

export type Admission =
  /** `pod` is null if the API server has accepted the pod, but has not shown what admission makes of it. */
  | { readonly kind: 'admitted'; readonly pod: PodObject | null }
  /** Quotas are the last step of admission, so the pod has passed all other steps. */
  | ({ readonly kind: 'over-quota' } & ExceededQuota)
  | {
      readonly kind: 'rejected' | 'unchecked';
      readonly reason: string;
      /** True if the same request may succeed a moment later. */
      readonly isTemporary: boolean;
    };

/** The API server accepts no larger request. */
const MAX_POD_BYTES = 3 * 1024 * 1024;
/** The API server gives up a request after 34 s, and only then names a webhook that does not answer. */
const TIMEOUT_MS = 40_000;
const MAX_REASON_CHARS = 2_000;

/** The forms in which the API server rejects a pod. A webhook that fails closed also stops the controller. */
const REJECTION =
  /(?:pods "[^"]*" is forbidden|pods? "[^"]*" is invalid|admission webhook "[^"]*" denied the request|failed calling webhook).*/is;
/** These errors concern the caller or the dry run, so the controller would not get them. */
const ABOUT_REQUEST =
  /User "[^"]*" cannot |cannot set an ownerRef|(?:support|allow)\w* dry.?run|dry.?runs? [a-z ]*(?:not |un)(?:supported|allowed)/i;

/** A webhook, the quota controller or the API server itself is not available. */
const TEMPORARY_ERROR =
  /failed calling webhook|status unknown for quota|not yet ready|timed out|deadline exceeded|\((?:InternalError|ServiceUnavailable|TooManyRequests|Timeout|ServerTimeout)\)|unable to connect|connection (?:refused|reset|lost)|was refused|\bEOF$/im;
/** The name is checked last, when the pod would be stored (`registry/generic/registry/dryrun.go`). */
const NAME_IN_USE = /\(AlreadyExists\)|pods "[^"]*" already exists/;

/**
 * Submits the pod under its real name, because a rule can read that name. While the old pod exists, the
 * answer has no pod, so a second request with an unused ordinal shows what admission changes.
 */
export async function requestAdmission(
  kubectl: Kubectl,
  set: StatefulSetObject,
  pods: readonly PodObject[],
  podName: string,
): Promise<Admission> {
  if (mayReturnWithOldTemplate(set, podName))
    return leaveUnchecked('the pod can return with the previous template');
  const admission = await submitPod(kubectl, set, podName);
  if (admission.kind !== 'admitted' || admission.pod !== null) return admission;
  const names = [podName, ...pods.map(({ metadata }) => metadata.name)];
  const unusedName = `${set.metadata.name}-${Math.max(...names.map(readOrdinal)) + 1}`;
  const sample = await submitPod(kubectl, set, unusedName);
  return sample.kind === 'admitted' ? sample : admission;
}

function leaveUnchecked(reason: string, isTemporary = false): Admission {
  return { kind: 'unchecked', reason, isTemporary };
}

async function submitPod(
  kubectl: Kubectl,
  set: StatefulSetObject,
  podName: string,
): Promise<Admission> {
  const pod = buildNextPod(set, podName);
  if (pod === null) return leaveUnchecked('the pod template cannot be read');
  // The server validates the pod in any case. The client's validation would download the API's schema.
  const args = ['create', '--dry-run=server', '--validate=false', '-o', 'json', '-f', '-'];
  const limits = { timeoutMs: TIMEOUT_MS, maxBytes: MAX_POD_BYTES, input: JSON.stringify(pod) };
  return parseAdmission(await kubectl.run(args, limits));
}

/** Follows the controller's `newStatefulSetPod`, which sets both `name` and `generateName`. */
function buildNextPod(set: StatefulSetObject, podName: string): object | null {
  const { metadata, spec } = set;
  const { template } = spec;
  if (!template?.spec) return null;
  const { name, namespace, uid } = metadata;
  const claims = listClaimTemplateNames(set).map((claim) => ({
    name: claim,
    persistentVolumeClaim: { claimName: `${claim}-${podName}` },
  }));
  const otherVolumes = (template.spec.volumes ?? []).filter(
    (volume) => !claims.some((claim) => claim.name === volume.name),
  );
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: podName,
      generateName: `${name}-`,
      namespace,
      annotations: template.metadata?.annotations,
      labels: buildPodLabels(set, podName),
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid, controller: true },
      ],
    },
    spec: {
      ...template.spec,
      hostname: podName,
      subdomain: spec.serviceName,
      volumes: [...claims, ...otherVolumes],
    },
  };
}

function parseAdmission(result: KubectlResult): Admission {
  if (result.kind === 'ok') {
    const [pod] = parsePods(parseObjectList(result.out) ?? []);
    return pod === undefined ? leaveUnchecked('kubectl printed no pod') : { kind: 'admitted', pod };
  }
  const errors = (result.stderr ?? '').replace(/^Warning: .*$/gm, '');
  const isTemporary = result.why === 'timeout' || TEMPORARY_ERROR.test(errors);
  const [rejection] = REJECTION.exec(errors) ?? [];
  if (rejection === undefined && NAME_IN_USE.test(errors)) return { kind: 'admitted', pod: null };
  if (rejection === undefined || ABOUT_REQUEST.test(rejection))
    return leaveUnchecked(result.reason.replace('error when creating "STDIN": ', ''), isTemporary);
  const exceeded = parseExceededQuota(rejection);
  if (exceeded !== null) return { kind: 'over-quota', ...exceeded };
  const withoutName = rejection.replace(/^pods? "[^"]*" is \w+:[\s:]*/i, '');
  return { kind: 'rejected', reason: sanitizeLine(withoutName, MAX_REASON_CHARS), isTemporary };
}

/** Returns the pod as admission has changed it, or null if the dry run has returned none. */
export function getAdmittedPod(admission: Admission): PodObject | null {
  return admission.kind === 'admitted' ? admission.pod : null;
}

export function isTemporaryFailure(admission: Admission): boolean {
  return 'isTemporary' in admission && admission.isTemporary;
}
