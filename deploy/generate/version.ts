/** Copies the version from package.json into the hand-written files that repeat it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readPackageVersion } from '../../src/common/util/version.ts';

const REPOSITORY = join(import.meta.dirname, '../..');

const FILES = [
  'README.md',
  'deploy/README.md',
  'deploy/RECIPES.md',
  'deploy/chart/Chart.yaml',
  'deploy/examples/nifi-embedded-zookeeper/zookeeper-probe.yaml',
  'deploy/examples/redis-with-sentinel/redis-probe.yaml',
  'deploy/examples/zookeeper/kustomization.yaml',
  'deploy/helm/post-renderer/plugin.yaml',
  'deploy/rollout-job/job.yaml',
  'test/extended/cluster/README.md',
];

/** Matches a version in an image tag, a tarball's name, a build argument or a YAML field. */
const VERSION =
  /(?<=quorum-probe(?:-rollout)?[:-]|VERSION=|^version: |^appVersion: |newTag: )\d+\.\d+\.\d+/gm;

/** Returns the new text of each file that names another version, by its absolute path. */
export function findOutdatedFiles(version: string): Map<string, string> {
  return new Map(
    FILES.flatMap((file) => {
      const path = join(REPOSITORY, file);
      const text = readFileSync(path, 'utf8');
      const updated = text.replace(VERSION, version);
      return updated === text ? [] : [[path, updated] as const];
    }),
  );
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [path, text] of findOutdatedFiles(readPackageVersion())) writeFileSync(path, text);
}
