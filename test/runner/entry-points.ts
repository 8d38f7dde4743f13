import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { groupFilesByPart, PARTS, resolveTestPath } from './parts.ts';

/**
 * Returns the entry point of each process of a part. If the part's files share processes, this
 * writes a module to `folder` for each shard, because a bundler follows only literal imports.
 */
export function prepareEntryPoints(
  part: string,
  folder: string,
  isWanted: (file: string) => boolean,
): string[] {
  const files = (groupFilesByPart().get(part) ?? []).filter(isWanted);
  const shardCount = PARTS.get(part)?.sharedBy;
  if (shardCount === undefined) return files.map(resolveTestPath);
  return Array.from({ length: shardCount }, (_, shard) => {
    const path = join(folder, `${part}-${shard}.mjs`);
    const share = files.filter((_, at) => at % shardCount === shard);
    writeFileSync(path, formatShard(part, share));
    return path;
  });
}

function formatShard(part: string, files: readonly string[]): string {
  const quotePath = (file: string) => JSON.stringify(resolveTestPath(file));
  const loaders = files.map(
    (file) => `[${JSON.stringify(file)}, () => import(${quotePath(file)})]`,
  );
  return `import { loadPart } from ${quotePath('runner/load.ts')};
await loadPart(${JSON.stringify(part)}, [${loaders.join(',\n')}]);
`;
}
