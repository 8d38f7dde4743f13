/**
 * What `diagnose` must say about each fault of test/extended/cluster/faults. The expectations follow from how the
 * fault was staged. A name with the suffix `.viewer` is the same fault, as seen with only the `view` role.
 */
import assert from 'node:assert/strict';
import { diagnosisSchema } from '../../../src/cli/diagnose/analyze/schema.ts';
import { runDiagnoseWith } from './fake-cluster.ts';

/** The cause, its proof and the fix are in the first lines, and all commands fit on one screen of a terminal. */
const FIRST_SCREEN_LINES = 12;
const TERMINAL_LINES = 24;
/** Matches a command that changes a named object, up to the end of its clause. */
const CHANGING_COMMAND =
  /(?:kubectl (?:delete|edit|label|patch|scale|rollout undo)|quorum-probe rollout) (?:pod|service|statefulset|configmap)[ /][a-z][^,."]*/g;

interface FirstScreen {
  /** The code of the first cause. */
  readonly cause: string;
  /** The text that proves the cause, if possible in the words of the server or of Kubernetes. */
  readonly proof: RegExp;
  readonly fix: RegExp;
  /** The commands that the text prints, without their namespace flag. By default there are none. */
  readonly commands?: readonly string[];
  /** Further evidence that one of the causes must quote, such as the server's error. */
  readonly evidence?: RegExp;
}

/** These commands repair every fault that a new template has brought to the last pod. */
const ROLLBACK = [
  'kubectl rollout undo statefulset/zookeeper --to-revision=1',
  'kubectl delete pod zookeeper-2',
];

const EPOCH_ERROR = /The accepted epoch, 1 is less than the current epoch, 2/;
const UNKNOWN_ID_ERROR = /My id 7 not in the peer list/;
const BIND_ERROR = /BindException: Cannot assign requested address/;
const OWN_ID_ERROR = /a server with our own ID/;
const WRITE_ERROR = /Cannot write to data directory \/data\/version-2/;
const RESYNC = /have a quorum.*Move version-2/;
const DELETE_LAST_POD = ROLLBACK.slice(1);

/** The server blames its files, but the new template wrote or moved them, so no repair of the volume would last. */
function blameTemplate(evidence: RegExp): FirstScreen {
  return {
    cause: 'revision-changed',
    proof: /containers\[zookeeper\]\.\S+: changed/,
    fix: /Roll back the template/,
    commands: ROLLBACK,
    evidence,
  };
}

const SERVER_SCREENS = {
  'corrupt-snapshot': {
    cause: 'corrupt-snapshot',
    proof: /Not able to find valid snapshots/,
    fix: RESYNC,
    commands: DELETE_LAST_POD,
  },
  'epoch-mismatch': {
    cause: 'epoch-mismatch',
    proof: EPOCH_ERROR,
    fix: RESYNC,
    commands: DELETE_LAST_POD,
  },
  'myid-not-in-server-list': {
    cause: 'myid-not-in-server-list',
    proof: UNKNOWN_ID_ERROR,
    fix: /Set myid/,
  },
  'own-address-not-local': { cause: 'own-address-not-local', proof: BIND_ERROR, fix: /Set myid/ },
  'duplicate-myid': {
    cause: 'duplicate-myid',
    proof: OWN_ID_ERROR,
    fix: /compare myid in each pod/,
  },
  'data-dir-not-writable': {
    cause: 'data-dir-not-writable',
    proof: WRITE_ERROR,
    fix: /the owner of/,
  },
  'template-writes-epochs': blameTemplate(EPOCH_ERROR),
  'template-writes-unknown-myid': blameTemplate(UNKNOWN_ID_ERROR),
  'template-writes-other-myid': blameTemplate(BIND_ERROR),
  'template-writes-duplicate-myid': blameTemplate(OWN_ID_ERROR),
  'template-protects-data-dir': blameTemplate(WRITE_ERROR),
  'data-dirs-mixed-up': blameTemplate(/Snapshot directory has log files/),
  'invalid-configuration': {
    cause: 'invalid-configuration',
    proof: /For input string: "2s"/,
    fix: /Correct the setting/,
    commands: ROLLBACK,
  },
  'jvm-option-refused': {
    cause: 'jvm-option-refused',
    proof: /Unrecognized VM option 'UseConcMarkSweepGC'/,
    fix: /Correct the option/,
    commands: ROLLBACK,
  },
  'heap-exhausted': {
    cause: 'heap-exhausted',
    proof: /OutOfMemoryError: Java heap space/,
    fix: /-Xmx/,
    commands: ROLLBACK,
  },
  'disk-full': {
    cause: 'disk-full',
    proof: /No space left on device/,
    fix: /Find the full volume/,
    commands: ROLLBACK,
  },
  'quorum-tls-on-one-member': {
    cause: 'tls-handshake-failed',
    proof: /SSLHandshakeException/,
    fix: /sslQuorum/,
    commands: ROLLBACK,
  },
  'other-server-list': {
    cause: 'voter-lists-differ',
    proof: /the list of zookeeper-2 differs/,
    fix: /not confirmed.*Compare the member lists/,
    commands: ROLLBACK,
  },
  // All three servers accept writes, so a backup must precede the correction of their lists.
  'standalone-mode': {
    cause: 'split-brain',
    proof: /the server reports that it runs standalone/,
    fix: /Stop all clients and back up/,
  },
  'wrong-cluster-domain': {
    cause: 'own-name-unresolved',
    proof: /svc\.wrong\.local/,
    fix: /cluster domain/,
  },
  'etcd-over-quota': {
    cause: 'server-rejects-work',
    proof: /alarm NOSPACE/,
    fix: /Save a snapshot.*maintenance\/#space-quota/,
  },
  'etcd-data-lost': {
    cause: 'member-data-lost',
    proof: /has already been bootstrapped/,
    fix: /have a quorum.*only if every member other than etcd-2 works/,
    commands: [
      `kubectl patch statefulset/etcd --type=merge -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'`,
      'kubectl set env statefulset/etcd -c etcd ETCD_INITIAL_CLUSTER_STATE=existing',
      'kubectl delete pod etcd-2',
    ],
  },
} satisfies Record<string, FirstScreen>;

const POD_SCREENS = {
  'oom-killed': {
    cause: 'oom-killed',
    proof: /OOMKilled/,
    fix: /resources\.limits\.memory/,
    commands: ROLLBACK,
  },
  'cpu-request-too-large': {
    cause: 'pod-unschedulable',
    proof: /Insufficient cpu/,
    fix: /lower the requests/,
    commands: ROLLBACK,
  },
  'cpu-throttled': {
    cause: 'cpu-throttled',
    proof: /20m/,
    fix: /resources\.limits\.cpu/,
    commands: ROLLBACK,
    evidence: /nr_throttled/,
  },
  'scheduler-missing': {
    cause: 'scheduler-missing',
    proof: /stork/,
    fix: /schedulerName/,
    commands: ROLLBACK,
  },
  finalizer: {
    cause: 'pod-terminating',
    proof: /finalizer example\.com\/backup/,
    fix: /remove the finalizer/,
  },
  'config-map-missing': {
    cause: 'volume-mount-failed',
    proof: /configmap "absent" not found/,
    fix: /Create the object or key/,
    commands: ROLLBACK,
  },
  'secret-missing': {
    cause: 'container-start-failed',
    proof: /secret "absent" not found/,
    fix: /Correct the .*Secret/,
    commands: ROLLBACK,
  },
  'init-container-fails': {
    cause: 'init-container-failed',
    proof: /code 3/,
    fix: /kubectl logs zookeeper-2 -c setup/,
    commands: ROLLBACK,
  },
  'image-missing': {
    cause: 'image-pull-failed',
    proof: /zookeeper:absent/,
    fix: /correct its name/,
    commands: ROLLBACK,
  },
  'quota-exhausted': {
    cause: 'pod-creation-failed',
    proof: /exceeded quota: pods/,
    fix: /Change the pod template, or the quota/,
  },
  'pod-security-tightened': {
    cause: 'pod-creation-failed',
    proof: /violates PodSecurity/,
    fix: /Change the pod template/,
  },
  'pod-security-rejects-install': {
    cause: 'pod-creation-failed',
    proof: /violates PodSecurity/,
    fix: /Change the pod template/,
  },
  'liveness-kills-slow-start': {
    cause: 'liveness-probe-failed',
    proof: /[Ll]iveness probe/,
    fix: /startupProbe/,
    commands: ROLLBACK,
  },
  'readiness-command-not-allowed': {
    cause: 'pod-not-ready',
    proof: /ruok is not executed/,
    fix: /4lw\.commands\.whitelist/,
    // The unready pod still votes, so no command may delete it.
    commands: ROLLBACK.slice(0, 1),
  },
  'storage-class-missing': {
    cause: 'storage-class-missing',
    proof: /"fast-ssd" not found/,
    fix: /Create that StorageClass/,
  },
  'shared-volume': {
    cause: 'shared-volume',
    proof: /persistentvolumeclaim\/shared/,
    fix: /Back up the shared volume.*volumeClaimTemplates/,
  },
  'ordered-start-deadlock': {
    cause: 'ordered-start-deadlock',
    proof: /OrderedReady/,
    fix: /passes without a quorum/,
  },
} satisfies Record<string, FirstScreen>;

const SERVICE_SCREENS = {
  'service-hides-unready': {
    cause: 'service-hides-unready',
    proof: /publishNotReadyAddresses/,
    fix: /"publishNotReadyAddresses":true/,
  },
  'client-service-wrong-selector': {
    cause: 'client-service-without-endpoints',
    proof: /selects app=zk, but zookeeper-0 has app=zookeeper/,
    fix: /Change spec\.selector/,
  },
  'client-service-selects-other-release': {
    cause: 'client-service-foreign-endpoints',
    proof: /also sends clients to other-0/,
    fix: /Add a label to spec\.selector/,
  },
  'headless-service-wrong-selector': {
    cause: 'service-without-member',
    proof: /selector of the Service zookeeper does not match/,
    fix: /Change spec\.selector/,
  },
  'headless-service-deleted': {
    cause: 'service-missing',
    proof: /there is no service zookeeper/i,
    fix: /Create a headless service zookeeper/,
  },
  'client-service-as-service-name': {
    cause: 'names-of-no-pod',
    proof: /zookeeper-client/,
    fix: /Set serviceName: zookeeper\./,
  },
  'label-removed': {
    cause: 'pod-not-selected',
    proof: /app=zookeeper/,
    fix: /kubectl label pod zookeeper-2 --overwrite app=zookeeper/,
    commands: ['kubectl label pod zookeeper-2 --overwrite app=zookeeper'],
  },
  'dns-unavailable': {
    cause: 'dns-unavailable',
    proof: /cluster's DNS has no ready pod/,
    fix: /kube-system/,
  },
} satisfies Record<string, FirstScreen>;

const RESIZE_SCREENS = {
  'resize-hangs': {
    cause: 'voter-lists-differ',
    proof: /zookeeper-2 and zookeeper-3 cannot join/,
    fix: /kubectl delete pod zookeeper-0/,
    commands: ['kubectl delete pod zookeeper-0'],
  },
  'resize-leader-has-old-list': {
    cause: 'voter-lists-differ',
    proof: /zookeeper-0 and zookeeper-3 cannot join/,
    fix: /delete zookeeper-1, so that this leader/,
    commands: ['kubectl delete pod zookeeper-1'],
  },
  'scaled-below-voters': {
    cause: 'scaled-below-voters',
    proof: /zookeeper-2/,
    fix: /--replicas=3/,
    commands: ['kubectl scale statefulset/zookeeper --replicas=3'],
  },
  'resize-risks-split-brain': {
    cause: 'split-brain-risk',
    proof: /voters/,
    fix: /Do not restart the leader/,
  },
  'resize-splits-brain': {
    cause: 'split-brain',
    proof: /zookeeper-1 leads zookeeper-0/,
    fix: /Stop all clients/,
  },
} satisfies Record<string, FirstScreen>;

/** Without the sockets, nothing shows which members work, so the advice can be more careful. */
const VIEWER_SCREENS = {
  'corrupt-snapshot.viewer': {
    ...SERVER_SCREENS['corrupt-snapshot'],
    fix: /Check that the other members have a quorum.*Move version-2/,
  },
  'epoch-mismatch.viewer': {
    ...SERVER_SCREENS['epoch-mismatch'],
    fix: /Check that the other members have a quorum.*Move version-2/,
  },
  'myid-not-in-server-list.viewer': SERVER_SCREENS['myid-not-in-server-list'],
  'own-address-not-local.viewer': {
    ...SERVER_SCREENS['own-address-not-local'],
    fix: /change no file.*explain own-address-not-local/,
  },
  'duplicate-myid.viewer': SERVER_SCREENS['duplicate-myid'],
  'data-dir-not-writable.viewer': SERVER_SCREENS['data-dir-not-writable'],
  'standalone-mode.viewer': {
    cause: 'standalone-mode',
    proof: /running in standalone mode/,
    fix: /server\.N lines.*back up each dataDir/,
  },
  'wrong-cluster-domain.viewer': SERVER_SCREENS['wrong-cluster-domain'],
  // The pod has run, and its emptyDir could hold the only copy of the data.
  'oom-killed.viewer': { ...POD_SCREENS['oom-killed'], commands: ROLLBACK.slice(0, 1) },
  'cpu-request-too-large.viewer': POD_SCREENS['cpu-request-too-large'],
  'service-hides-unready.viewer': SERVICE_SCREENS['service-hides-unready'],
} satisfies Record<string, FirstScreen>;

export const FIRST_SCREENS = {
  ...SERVER_SCREENS,
  ...POD_SCREENS,
  ...SERVICE_SCREENS,
  ...RESIZE_SCREENS,
  ...VIEWER_SCREENS,
};

/** Diagnoses a folder that `diagnose --save` has written, and compares the result with the expectation. */
export async function assertFirstScreen(folder: string, expected: FirstScreen): Promise<void> {
  const { out, code } = await runDiagnoseWith(['--from', folder]);
  const json = await runDiagnoseWith(['--from', folder, '--json']);
  const { causes } = diagnosisSchema.parse(JSON.parse(json.out));
  const screen = out.split('\n').slice(0, FIRST_SCREEN_LINES).join(' ').replace(/\s+/g, ' ');
  // The text can offer a later cause's commands under the first one, so only the printed ones count.
  const known = new Set(causes.flatMap((cause) => cause.commands ?? []));
  const commands = out
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => known.has(line));
  assert.notEqual(code, 0, out);
  assert.equal(causes[0]?.code, expected.cause, out);
  assert.match(screen, expected.proof, out);
  assert.match(screen, expected.fix, out);
  assert.deepEqual(
    commands.map((command) => command.replace(/ -n \S+/, '')),
    expected.commands ?? [],
    out,
  );
  const terminal = out.split('\n', TERMINAL_LINES).join('\n');
  for (const command of commands) assert.ok(terminal.includes(command), out);
  for (const [command] of JSON.stringify(causes).matchAll(CHANGING_COMMAND))
    assert.match(command, / -n /, 'a pasted command would act in the current namespace');
  if (expected.evidence !== undefined)
    assert.match(causes.flatMap(({ evidence }) => evidence).join('\n'), expected.evidence, out);
}
