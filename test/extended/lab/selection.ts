import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { selectByWords } from '../../runner/names.ts';
import { selectShard } from '../../runner/shards.ts';

export const SCENARIOS = fileURLToPath(new URL('./scenarios/', import.meta.url));

/** Parses the arguments of run.ts, and lists the test files that they select. */
export function selectLabFiles(args: readonly string[]) {
  const { values: options, positionals: wanted } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      all: { type: 'boolean', default: false },
      'at-once': { type: 'string' },
      shard: { type: 'string', default: '1/1' },
      releases: { type: 'string' },
      'soak-seconds': { type: 'string' },
      summaries: { type: 'string' },
      'both-sources': { type: 'boolean', default: false },
    },
  });
  const all = readdirSync(SCENARIOS).filter((name) => name.endsWith('.test.ts'));
  const files = selectByWords(all.sort(), wanted).filter(
    (name) => options.all || !/\.(?:fetched|long)\.test\.ts$/.test(name) || wanted.length > 0,
  );
  return { options, files: selectShard(files, options.shard) };
}
