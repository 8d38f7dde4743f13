// Recognizes whole sentences. A word that is added, removed or negated makes a sentence unknown.

const POD = /\b[a-z][a-z-]*-\d+\b/;
const POD_LIST = `${POD.source}(?:(?:, | and | or )${POD.source})*`;

const PLACEHOLDERS: Readonly<Record<string, string>> = {
  pods: `(?<pods>${POD_LIST})`,
  others: `(?<others>${POD_LIST})`,
  word: '(?<word>\\w+)',
  /** Pods that the action does not need. */
  names: POD_LIST,
  /** One token, such as a URL or a number. */
  any: '\\S+',
  namespace: '(?: -n \\S+)?',
  fields: '(?:, which changes \\S+(?: and further fields| and \\S+)?,)?',
};

export function listPodNames(text: string): string[] {
  return [...new Set(text.match(new RegExp(POD, 'g')))];
}

/** Returns a pattern that matches these sentences at the start of a text. */
export function compileSentences(sentences: string): RegExp {
  const source = sentences
    .replace(/[$()*+.?[\\\]^|]/g, '\\$&')
    .replace(/\{(\w+)\}/g, (text, name: string) => PLACEHOLDERS[name] ?? text);
  return new RegExp(`^${source}(?: |$)`);
}

/** These sentences explain, forbid, or ask the reader to look at something, so the responder does nothing for them. */
export const PASSIVE_SENTENCES: readonly string[] = [
  // Notes of any repair.
  'The other members have a quorum.',
  'The runbook section "Repairing a volume" shows how to reach the files (quorum-probe explain repairing-a-volume).',
  'The runbook section "Restoring a retained volume" has the commands (quorum-probe explain restoring-a-retained-volume).',
  'The server reads its settings only at startup.',
  'The next steps bring back {names}.',
  'Continue only after the backup.',
  'No primary runs for {names}, so a replica must take over before its primary returns without data.',
  'At present, {names} does not work.',
  'At present, {names} do not work.',
  'Run diagnose again before you do the same for {names}.',
  'Run diagnose again before you repair another member, because members without data could outvote {names}. A write that only the failed members had is lost.',
  'Wait until {names} has rejoined, and then run diagnose again.',
  'Wait until it has rejoined, and run diagnose again.',
  'If a new pod fails too, run diagnose again.',
  'Before you restart a member that votes, check that the quorum can tolerate a failure.',
  'Replace no running member until the quorum is back.',
  // The next steps carry these sentences out.
  'Wait for {names} to start, or repair what prevents that, and run diagnose again. Only if that is impossible, keep {names} stopped, and repair one member as quorum-probe explain {any} describes. The next steps bring back {names}.',
  'Bring back {names} before any repair if you can, because a stopped member may have newer writes. Then run diagnose again. The next steps bring back {names}.',
  // No drill meets the conditions of these sentences.
  'After an upgrade from 3.4, only set snapshot.trust.empty=true and restart the failing pods.',
  "If it does not rejoin, follow etcd's disaster recovery ({any}).",
  "If only a backup has the lost keys, follow Redis' guides to persistence ({any}) and to the cluster ({any}).",
  'Rule out {any} before you write or move any data, because a repair would hide a mistake in that change. To do so, check that it has not given the server other files, another identity or other members.',
  // Checks that precede a repair.
  'The failing container reads Secret {any} Check first whether a value there was edited after the working servers started, because a rollback does not restore it.',
  'Check the CPU throttling, memory and disk of {names} (kubectl top pod {names} --containers), and take a thread dump.',
  'Do not restart the master, because it may have data that it could not save.',
  'Find the full volume with df and df -i.',
  'Redis then accepts writes again by itself.',
  "Check that the name in this member's server.N line resolves to its pod, and that the port is free.",
  // What a member shows while it starts.
  'Read all events and conditions with kubectl describe pod {any}.',
  'If the pod does not appear, read the events in kubectl describe statefulset.',
  'Read its log with kubectl logs {any} -c {any} --previous, and restart no other pod meanwhile.',
  'Read the end of the previous run with kubectl logs {any} -c {any} --previous, and the events with kubectl describe pod {any}.',
  "Do not restart the primary. Read the log of each replica's data server, and run diagnose again after any full copy has ended.",
  "Do not restart the primary. Read the log of each replica's data server, and compare the primary that it follows and its replication password with those of the others.",
  'Restart no running member. If the result is the same after a minute, check the network policies, the DNS names and the member lists of the running members.',
  'Restart no member and move no data yet. Run diagnose again while few clients write, so that it can compare all members. The runbook section data-diverged has the further steps.',
  'Check the pods first (kubectl get pod, kubectl logs). If they are running, read their quorum-probe reports, and only then check the network policies between the pods.',
  'Check that the other members are running (kubectl get pod -o wide, kubectl logs) and read their quorum-probe reports. Then check DNS and the network policies for the quorum port 2888 and election port 3888.',
  "If this lasts longer than a startup or an election, read the server's log (kubectl logs, or quorum-probe diagnose) and the runbook section for this system.",
];
