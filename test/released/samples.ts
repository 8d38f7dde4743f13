/**
 * The archive samples.json.br has the files that each release wrote or shipped for users to store. The releases'
 * files are nearly equal, so one compressed archive holds their common text once.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import * as z from 'zod';

const ARCHIVE = 'test/released/samples.json.br';

/** The text of each file, by its path. */
export type Files = Readonly<Record<string, string>>;

/** The options with which `inject` wrote each file in `manifests/` from `original.yaml`. */
export const INJECT_OPTIONS = {
  monitor: ['--profile=zookeeper'],
  digest: ['--profile=zookeeper', `--image=registry.example.com/probe@sha256:${'0'.repeat(64)}`],
  gate: ['--profile=zookeeper', '--gate', '--native-sidecar', '--ask=peers,envoy'],
} as const;

/** Returns the files by release. The builds before the release 0.1.0 are named after their commits. */
export function readSamples(): Record<string, Files> {
  return z
    .record(z.string(), z.record(z.string(), z.string()))
    .parse(JSON.parse(brotliDecompressSync(readFileSync(ARCHIVE)).toString()));
}

export function writeSamples(samples: Readonly<Record<string, Files>>): void {
  const params = { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS };
  writeFileSync(ARCHIVE, brotliCompressSync(JSON.stringify(samples), { params }));
}
