/** Selects every Nth file for `--shard=I/N`, where I starts at 1. */
export function selectShard(files: readonly string[], shard: string): string[] {
  const [index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.slice(1).map(Number) ?? [];
  if (index < 1 || index > count) throw new Error(`--shard=${shard}: use a value such as 1/4`);
  return files.filter((_, at) => at % count === index - 1);
}
