import { describeFileError, UsageError } from '../config/usage-error.ts';
import { copyText, readLogLines } from '../logs/lines.ts';
import { createLogScanner, type LogScanner, type LogScanResult } from '../logs/scanner.ts';
import type { Profile } from '../model/profile.ts';
import { openInput } from '../util/regular-file.ts';
import { sanitizeLine } from '../util/terminal.ts';
import { explainLoggedError, mergeFailureExplanationsByCode } from './analyze/explanations.ts';
import type { EnsembleDiagnosis } from './analyze/schema.ts';

const MAX_LOG_SOURCES = 256;

/**
 * Searches a server log for known errors and returns their causes and remedies. The path `-` means
 * standard input. The result is never `healthy`, because a log cannot prove that an ensemble works.
 */
export async function diagnoseLogFile(
  path: string,
  profile: Profile,
  profileSource: string,
): Promise<EnsembleDiagnosis> {
  const results = await scanLog(path, profile);
  const explanations = results.flatMap(({ source, match }) =>
    match === null ? [] : [explainLoggedError(source, match)],
  );
  const causes = mergeFailureExplanationsByCode(explanations).sort(
    (a, b) => Number(a.follows) - Number(b.follows),
  );
  const [first] = causes;
  const hasJoined = results.some(({ state }) => state === 'joined');
  const noCause = hasJoined
    ? 'the log shows no known error after the member last joined the cluster'
    : `the log shows no known error of ${profile.title}; try kubectl logs --previous, or set --profile for another system`;
  return {
    schemaVersion: 1,
    at: new Date().toISOString(),
    target: `--log ${path}`,
    namespace: null,
    health: first === undefined ? 'unknown' : 'not-healthy',
    summary: first?.headline ?? noCause,
    profile: { name: profile.name, by: profileSource },
    size: { members: null, by: 'the member count cannot be determined from a log' },
    mesh: 'unknown',
    causes: causes.map((cause) => ({ ...cause, follows: cause.follows && cause !== first })),
    members: [],
    paths: [],
    ensemble: null,
    gaps: [],
  };
}

/**
 * Searches a log for known errors. Each pod gets its own scanner, so that one pod's recovery does
 * not clear the errors of another pod.
 */
async function scanLog(
  path: string,
  { name, logs }: Profile,
): Promise<(LogScanResult & { source: string })[]> {
  if (logs === undefined) {
    throw new UsageError(
      `--log: the profile ${name} defines no error patterns for logs; define them under logs.signatures in a --profile-file`,
    );
  }
  const scanners = new Map<string, LogScanner>();
  try {
    await readLogLines(await openInput(path), (line, source) => {
      // The empty line at the end of a log has no prefix, and must not count as another pod.
      if (line === '') return;
      const scanner = scanners.get(source) ?? createLogScanner(logs);
      if (!scanners.has(source)) scanners.set(copyText(source), scanner);
      if (scanners.size > MAX_LOG_SOURCES) {
        throw new Error(
          `the log contains lines from more than ${MAX_LOG_SOURCES} pods; limit the log to the pods of one ensemble`,
        );
      }
      scanner.push(line);
    });
  } catch (error) {
    throw new UsageError(`--log: ${sanitizeLine(describeFileError(error))}`);
  }
  return [...scanners].map(([source, scanner]) => ({
    source: sanitizeLine(source),
    ...scanner.getResult(),
  }));
}
