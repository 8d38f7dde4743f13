/** Asks the API server, with a server-side dry run, whether it would admit a StatefulSet's next pod. */
import * as z from 'zod';
import { sanitizeLine } from '../../../util/terminal.ts';
import {
  DEFAULT_KUBECTL_LIMITS,
  type Kubectl,
  type KubectlResult,
} from '../../kubernetes/kubectl.ts';
import {
  type PodObject,
  parseObjectList,
  parsePods,
  type StatefulSetObject,
} from '../../kubernetes/objects.ts';
import { POD_NAME_LABEL, REVISION_LABEL } from '../../kubernetes/stateful-set.ts';
import { type ExceededQuota, parseExceededQuota } from './quota.ts';

export type Admission =
  | { readonly kind: 'admitted'; readonly pod: PodObject }
  /** Quotas are the last step of admission, so the pod has passed all other steps. */
  | ({ readonly kind: 'over-quota' } & ExceededQuota)
  | { readonly kind: 'rejected'; readonly reason: string }
  | { readonly kind: 'unchecked'; readonly reason: string };

/** The API server accepts no larger request. */
const MAX_POD_BYTES = 3 * 1024 * 1024;
const MAX_REASON_CHARS = 2_000;

/** The forms in which the API server rejects a pod. A webhook that fails closed also stops the controller. */
const REJECTION =
  /(?:pods "[^"]*" is forbidden|pods? "[^"]*" is invalid|admission webhook "[^"]*" denied the request|failed calling webhook).*/is;
/** These errors concern the caller or the dry run, so the controller would not get them. */
const ABOUT_REQUEST =
  /User "[^"]*" cannot |cannot set an ownerRef|(?:support|allow)\w* dry.?run|dry.?runs? [a-z ]*(?:not |un)(?:supported|allowed)/i;

const labelsSchema = z.record(z.string(), z.string()).catch({});
const claimTemplatesSchema = z
  .array(z.object({ metadata: z.object({ name: z.string() }) }))
  .catch([]);

export async function requestAdmission(
  kubectl: Kubectl,
  set: StatefulSetObject,
  podName: string,
): Promise<Admission> {
  const pod = buildNextPod(set, podName);
  if (pod === null) return { kind: 'unchecked', reason: 'the pod template cannot be read' };
  // The server validates the pod in any case. The client's validation would download the API's schema.
  const args = ['create', '--dry-run=server', '--validate=false', '-o', 'json', '-f', '-'];
  const limits = { ...DEFAULT_KUBECTL_LIMITS, maxBytes: MAX_POD_BYTES, input: JSON.stringify(pod) };
  return parseAdmission(await kubectl.run(args, limits));
}

/** Follows the controller's `newStatefulSetPod`. The name is generated, because the old pod still exists. */
function buildNextPod(
  { metadata, spec, status }: StatefulSetObject,
  podName: string,
): object | null {
  const { template } = spec;
  if (!template?.spec) return null;
  const { name, namespace, uid } = metadata;
  const claims = claimTemplatesSchema.parse(spec['volumeClaimTemplates']).map((claim) => ({
    name: claim.metadata.name,
    persistentVolumeClaim: { claimName: `${claim.metadata.name}-${podName}` },
  }));
  const otherVolumes = (template.spec.volumes ?? []).filter(
    (volume) => !claims.some((claim) => claim.name === volume.name),
  );
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      generateName: `${name}-`,
      namespace,
      annotations: template.metadata?.annotations,
      labels: {
        ...labelsSchema.parse(template.metadata?.['labels']),
        [POD_NAME_LABEL]: podName,
        [REVISION_LABEL]: status?.updateRevision,
        'apps.kubernetes.io/pod-index': podName.split('-').at(-1),
      },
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
    return pod === undefined
      ? { kind: 'unchecked', reason: 'kubectl printed no pod' }
      : { kind: 'admitted', pod };
  }
  const errors = (result.stderr ?? '').replace(/^Warning: .*$/gm, '');
  const [rejection] = REJECTION.exec(errors) ?? [];
  if (rejection === undefined || ABOUT_REQUEST.test(rejection))
    return {
      kind: 'unchecked',
      reason: result.reason.replace('error when creating "STDIN": ', ''),
    };
  const exceeded = parseExceededQuota(rejection);
  if (exceeded !== null) return { kind: 'over-quota', ...exceeded };
  const withoutGeneratedName = rejection.replace(/^pods? "[^"]*" is \w+:[\s:]*/i, '');
  return { kind: 'rejected', reason: sanitizeLine(withoutGeneratedName, MAX_REASON_CHARS) };
}
