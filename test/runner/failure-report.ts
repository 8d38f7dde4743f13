const MAX_FAILURE_REPORT_LINES = 30;

/** Extracts the failures from a test file's output. The runners repeat them last, because CI may keep only the end of the log. */
export function extractFailureReport(printed: string): string {
  const lines = printed.trimEnd().split('\n');
  const start = lines.findIndex((line) => line.includes('failing tests:'));
  const report = start < 0 ? lines.slice(-MAX_FAILURE_REPORT_LINES) : lines.slice(start);
  return report.slice(0, MAX_FAILURE_REPORT_LINES).join('\n');
}
