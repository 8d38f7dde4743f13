/**
 * The sentences with which a page starts. They are a part of the annotation, because another label would start another
 * alert whenever the cause changes.
 *
 * The series are documented in docs/metrics/workload/pod-metrics.md of kube-state-metrics, and in
 * https://kubernetes.io/docs/reference/instrumentation/metrics/. A query that fails would replace the whole description
 * with its error, so the queries aggregate before they match series, which also merges those of duplicate scrapes.
 */
import type { AlertContext } from './alert.ts';
import { OWNER_RETENTION } from './replica-records.ts';

/** An exit counts for this long. That covers the delay of a page, and the time between two exits in a crash loop. */
const RECENT = '3m';

/** A server can fail before the last byte is used: etcd allocates each log file of 64 MB in advance. */
const FULL_VOLUME = { freeBytes: 64 * 1024 * 1024, freeShare: 0.05 };

/** The kubelet defines these reasons in pkg/kubelet/images/types.go. */
const PULL_ERRORS = 'ErrImagePull|ImagePullBackOff|ErrImageNeverPull|InvalidImageName';

/** Returns the sentences for a page about which the sidecars can report a cause. Each ends with a space. */
export function describeCause(context: AlertContext): string {
  return describeAllEvidence(context, formatQuery('<$ensemble>,reason=""'), [
    describeFullVolumes(),
    ...describeFailedPods(),
    describeReportedCause(),
  ]);
}

/**
 * Returns the sentences for a page that has the reason for blocked writes as a label. If the server itself has stated
 * their cause, only a full volume can explain that further, so the failures of other pods come after it.
 */
export function describeCauseOfBlockedWrites(context: AlertContext): string {
  return describeAllEvidence(context, formatQuery('<$ensemble>,reason=~"|<$labels.reason>"'), [
    describeFullVolumes(),
    '{{ $isStated := and $top.reason (eq $top.kind "cause") }}',
    `{{ if $isStated }}${describeReportedCause()}{{ end }}`,
    ...describeFailedPods(),
    `{{ if not $isStated }}${describeReportedCause()}{{ end }}`,
  ]);
}

/** Returns the sentences for a page that fires because no sidecar answers. Their own containers can explain that. */
export function describeCauseWithoutSidecars(context: AlertContext): string {
  return joinLines([
    ...selectPods(context),
    defineQuery('$full', FULL_VOLUMES),
    defineQuery('$killed', selectKilledContainers('<$pods>')),
    defineQuery('$unpulled', selectUnpulledImages('<$pods>')),
    describeFullVolumes(),
    ...describeFailedPods(),
  ]);
}

function describeAllEvidence(
  context: AlertContext,
  causeMatchers: string,
  sentences: readonly string[],
): string {
  const otherContainers = '<$pods>,container!~"quorum-probe(-.+)?"';
  return joinLines([
    ...selectPods(context),
    defineQuery('$exited', EXITED_SERVERS),
    defineQuery('$running', RUNNING_SERVERS),
    defineQuery('$full', `${FULL_VOLUMES} unless on (pod) (${WORKING_MEMBERS})`),
    defineQuery('$killed', `${selectKilledContainers(otherContainers)} ${UNLESS_RUNNING}`),
    defineQuery('$unpulled', `${selectUnpulledImages(otherContainers)} ${UNLESS_RUNNING}`),
    ...chooseReportedCause(causeMatchers),
    ...sentences,
    '{{ if and (not $isExplained) (eq $top.kind "symptom" "exit") }}The cause is not known. {{ end }}',
    adviseOnPreviousLog(),
  ]);
}

/**
 * Defines the label matchers `$ensemble` for the sidecars' series, `$pods` for those of kube-state-metrics and `$claims`
 * for those of the kubelet. The pods are selected by their StatefulSets, because a pending pod is no target. A scrape job
 * without honor_labels moves the namespace to exported_namespace.
 */
function selectPods({ settings: { by }, records }: AlertContext): string[] {
  const match = (label: string): string => `${label}=<%q $labels.${label}>`;
  const cluster = by.slice(0, -1).filter((label) => label !== 'namespace');
  const scope = (...matchers: string[]): string =>
    formatQuery([...cluster.map(match), ...matchers].join());
  const owners = `last_over_time(${records.owners.record}{<$ensemble>,namespace!="",owner_name!=""}[${OWNER_RETENTION}])`;
  const [names, exported] = ['pod=~<%q $names>', 'exported_namespace=<%q $labels.namespace>'];
  return [
    defineQuery('$ensemble', by.map(match).join()),
    `{{ $names := "" }}{{ range ${runQuery(owners)} }}{{ $names = printf "%s|%s-[0-9]+" $names .Labels.owner_name }}{{ end }}`,
    `{{ $claims := ${scope(match('namespace'), 'exported_namespace=""')} }}`,
    defineQuery('$pods', `<$claims>,${names}`),
    `{{ $exported := ${scope(exported, names)} }}`,
    `{{ if ${runQuery('kube_pod_info{<$exported>}')} }}{{ $pods = $exported }}{{ end }}`,
    '{{ $isExplained := false }}',
  ];
}

const EXITS = 'quorum_probe_outage_cause{<$ensemble>,kind="exit"} > 0';
/** A sidecar also reports the exits of its peers, so only the pods that are named count. */
const EXITED_SERVERS = `(${EXITS} and on (pod) label_replace(count by (member) (${EXITS}), "pod", "$1", "member", "(.+)"))`;

/**
 * kube-state-metrics does not know which container is the server. If the sidecar has seen its server run all the time, the
 * container that fails is another one, such as an exporter. Blocked writes leave that open, because a pod can have two servers.
 */
const RUNNING_SERVERS = [
  'quorum_probe_member_role{<$ensemble>,role="absent"} == 0 unless on (pod) (<$exited>',
  `or max_over_time(quorum_probe_member_role{<$ensemble>,role="absent"}[${RECENT}]) == 1`,
  'or quorum_probe_writes_blocked{<$ensemble>} == 1)',
].join(' ');
const UNLESS_RUNNING = 'unless on (pod) (<$running>)';

const WORKING_MEMBERS = `min_over_time(quorum_probe_in_quorum{<$ensemble>}[${RECENT}]) == 1 unless on (pod) quorum_probe_writes_blocked{<$ensemble>} == 1`;

function selectVolumeStat(name: string): string {
  return `max by (persistentvolumeclaim) (kubelet_volume_stats_${name}{<$claims>})`;
}

/** A file system without a limit on inodes reports 0 for both counts. */
const FULL_VOLUMES = [
  '(kube_pod_spec_volumes_persistentvolumeclaims_info{<$pods>} and on (persistentvolumeclaim)',
  `(${selectVolumeStat('available_bytes')} < clamp_max(${FULL_VOLUME.freeShare} * ${selectVolumeStat('capacity_bytes')}, ${FULL_VOLUME.freeBytes})`,
  `or ${selectVolumeStat('inodes_free')} == 0 and ${selectVolumeStat('inodes')} > 0)`,
  'unless on (pod, persistentvolumeclaim) kube_pod_spec_volumes_persistentvolumeclaims_readonly{<$pods>} == 1)',
].join(' ');

/** The last reason stays for the life of the pod, so it counts only while the container waits or has just restarted. */
function selectKilledContainers(matchers: string): string {
  return [
    `(kube_pod_container_status_terminated_reason{${matchers},reason="OOMKilled"} == 1`,
    `or kube_pod_container_status_last_terminated_reason{${matchers},reason="OOMKilled"} == 1`,
    'and on (pod, container) (kube_pod_container_status_waiting_reason{<$pods>,reason="CrashLoopBackOff"} == 1',
    `or changes(kube_pod_container_status_restarts_total{<$pods>}[${RECENT}]) > 0)`,
    'unless on (pod, container) kube_pod_container_status_terminated_reason{<$pods>} == 1)',
  ].join(' ');
}

/** Any init container keeps the server from starting, even if it is the sidecar. */
function selectUnpulledImages(matchers: string): string {
  return [
    `(kube_pod_container_status_waiting_reason{${matchers},reason=~"${PULL_ERRORS}"} == 1`,
    `or kube_pod_init_container_status_waiting_reason{<$pods>,reason=~"${PULL_ERRORS}"} == 1)`,
  ].join(' ');
}

function describeFullVolumes(): string {
  return describePods('A volume is full on', '<$full>');
}

function describeFailedPods(): string[] {
  return [
    describeContainers('The container {{ $name }} was OOM-killed on', '<$killed>'),
    describePods('Kubernetes cannot schedule', 'kube_pod_status_unschedulable{<$pods>} == 1'),
    describeContainers(
      'The image of the container {{ $name }} cannot be pulled for',
      '<$unpulled>',
    ),
  ];
}

function describePods(start: string, query: string): string {
  return `{{ with $found := ${listValues('pod', query)} }}{{ $isExplained = true }}${start}${joinValues('pod')}. {{ end }}`;
}

/** Writes one sentence for each name of a container. */
function describeContainers(start: string, query: string): string {
  const named = `(${query}) and on (container) label_replace(vector(1), "container", <%q $name>, "", "")`;
  return `{{ range ${listValues('container', query)} }}{{ $name := .Labels.container }}${describePods(start, named)}{{ end }}`;
}

/**
 * Sets `$top` to the labels of the cause with the highest rank. During an upgrade, two causes can have the same rank and one
 * cause can have two, so the members are then selected by the cause's text. The alert's own labels stand in for "none".
 */
function chooseReportedCause(matchers: string): string[] {
  const causes = 'quorum_probe_outage_cause{<$reported>}';
  const highest = `${causes} == scalar(max(${causes} > 0))`;
  return [
    `{{ $reported := ${matchers} }}`,
    `{{ $top := $labels }}{{ range ${runQuery(highest)} | sortByLabel "cause" }}{{ $top = .Labels }}{{ end }}`,
  ];
}

function describeReportedCause(): string {
  const members = 'quorum_probe_outage_cause{<$reported>,cause=<%q $top.cause>} > 0';
  return `{{ with $found := ${listValues('member', members)} }}{{ $top.cause }}{{ if (index $found 0).Labels.member }}${joinValues('member')}{{ end }}. {{ end }}`;
}

/**
 * The sidecar can be the pod's default container, and has no previous log. A server whose image is missing has none either.
 * A scrape job outside Kubernetes sets no namespace.
 */
function adviseOnPreviousLog(): string {
  const pods = listValues('pod', '(<$exited> or <$killed>) unless on (pod) (<$unpulled>)');
  const command =
    'kubectl logs {{ . }} -n {{ $labels.namespace }} --previous --all-containers --ignore-errors';
  return `{{ with and $labels.namespace (${pods}) }}{{ with (index . 0).Labels.pod }}For the log of the exited server, run "${command}". {{ end }}{{ end }}`;
}

function listValues(label: string, query: string): string {
  return `${runQuery(`count by (${label}) (${query})`)} | sortByLabel "${label}"`;
}

/** Renders a label of the series in `$found` as " a, b and c". */
function joinValues(label: string): string {
  return `{{ range $index, $_ := $found }}{{ if not $index }}{{ else if eq (len (slice $found $index)) 1 }} and{{ else }},{{ end }} {{ .Labels.${label} }}{{ end }}`;
}

function defineQuery(variable: string, query: string): string {
  return `{{ ${variable} := ${formatQuery(query)} }}`;
}

function runQuery(query: string): string {
  return `${formatQuery(query)} | query`;
}

/** Builds a call of `printf` that replaces `<$variable>` with the variable's value, and `<%q $variable>` with the quoted value. */
function formatQuery(query: string): string {
  const placeholder = /<(%q )?(\$[\w.]+)>/g;
  const variables = [...new Set(query.matchAll(placeholder).map(([, , name]) => name))];
  const format = query.replace(
    placeholder,
    (_, quoted, name) => `%[${variables.indexOf(name) + 1}]${quoted ? 'q' : 's'}`,
  );
  return `printf \`${format}\` ${variables.join(' ')}`;
}

/** Each line ends with an action, whose trim marker removes the line break. */
function joinLines(lines: readonly string[]): string {
  return lines.map((line) => `${line.replace(/ }}$/, ' -}}')}\n`).join('');
}
