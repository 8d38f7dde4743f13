import { isOutage } from '../../../common/model/log-schema.ts';
import type { Profile } from '../../../common/model/profile.ts';
import { PatternTimeoutError } from '../../../common/util/profile-pattern.ts';
import type { KubectlResult } from '../../kubectl/kubectl.ts';
import { createLogAnalyzer, type LogAnalysis } from '../logs/analyzer.ts';
import { describeLogLevel } from '../logs/detect-system.ts';
import { readLogLines } from '../logs/lines.ts';
import type { ContainerState } from './collection.ts';
import { exceedsLimit, isLogMissing, type LogReader, readLog } from './container-log.ts';

/**
 * Searches the end of the server container's log for errors. If the container exited
 * recently, the output of `kubectl logs --previous` is searched first. The lines before `sinceTime` are skipped.
 */
export async function scanServerLog(
  { kubectl, gaps, unread }: LogReader,
  pod: string,
  server: ContainerState | undefined,
  profile: Profile,
  sinceTime: string | null = null,
): Promise<LogAnalysis | null> {
  if (server === undefined || (!server.isRunning && server.lastExit === null)) return null;
  const since = sinceTime === null ? [] : [`--since-time=${sinceTime}`];
  const [previous, current] = await Promise.all([
    server.lastExit === null ? null : readLog(kubectl, pod, server.name, [...since, '--previous']),
    readLog(kubectl, pod, server.name, since),
  ]);
  // Other errors only mean that the node has removed the previous container.
  if (previous?.kind === 'failed' && exceedsLimit(previous)) {
    unread.add(pod);
    gaps.add(`${pod}: the previous log cannot be read: ${previous.reason}`);
  }
  if (current.kind === 'failed') {
    unread.add(pod);
    gaps.add(`${pod}: the log cannot be read: ${current.reason}`);
    // The previous log is not used alone, because the current log may show that the running server
    // has since rejoined the cluster.
    if (server.isRunning) return null;
  }
  return await analyzeLogs([previous, current], pod, profile, gaps);
}

/** Searches only the log of a container's previous run, whose error the start of the current run would clear. */
export async function scanPreviousLog(
  { kubectl, gaps, unread }: LogReader,
  pod: string,
  container: string,
  profile: Profile,
): Promise<LogAnalysis | null> {
  const result = await readLog(kubectl, pod, container, ['--previous']);
  if (result.kind === 'ok') return await analyzeLogs([result], pod, profile, gaps);
  unread.add(pod);
  gaps.add(`${pod}: the previous log cannot be read: ${result.reason}`);
  return null;
}

async function analyzeLogs(
  results: readonly (KubectlResult | null)[],
  pod: string,
  { name, logs: rules }: Profile,
  gaps: LogReader['gaps'],
): Promise<LogAnalysis | null> {
  const analyzer = createLogAnalyzer(rules);
  try {
    for (const result of results) {
      if (result?.kind !== 'ok' || isLogMissing(result.out)) continue;
      await readLogLines([result.out], analyzer.push);
    }
  } catch (error) {
    if (!(error instanceof PatternTimeoutError)) throw error;
    gaps.add(`${pod}: the log cannot be searched: ${error.message}`);
    return null;
  }
  const { state, match, unrecognized, notable, tail, hasOnlyErrors } = analyzer.getResult();
  // The inspection sees an outage by itself, and must not present it as the cause. The tail quotes it.
  const error = match !== null && isOutage(match.signature) ? null : match;
  if (hasOnlyErrors && error === null) gaps.add(`${pod}: ${describeLogLevel(name)}`);
  return {
    state,
    match: error,
    ...(unrecognized && { unrecognized }),
    ...(notable && { notable }),
    ...(tail && { tail }),
  };
}
