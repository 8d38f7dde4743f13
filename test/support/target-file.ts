import { renameSync, writeFileSync } from 'node:fs';

const INTERVAL_MS = 1000;

/** An entry of a file for Prometheus's `file_sd_configs`. */
interface TargetGroup {
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

/** Keeps the file up to date, so that targets come and go as pods do. Returns a function that ends that. */
export function maintainTargetFile(
  file: string,
  listGroups: () => readonly TargetGroup[],
): () => void {
  const write = (): void => {
    writeFileSync(`${file}.new`, JSON.stringify(listGroups()));
    renameSync(`${file}.new`, file);
  };
  write();
  const timer = setInterval(write, INTERVAL_MS);
  return () => clearInterval(timer);
}
