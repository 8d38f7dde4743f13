/** The file in which an accuracy run saves its scrapes and writes, so that rules can be scored later. */
import { readFileSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import type { Interval, Sample } from '../score.ts';

export const RECORDING_FILE = 'recording.json.br';

/** A target is `down` if its scrape failed, and `absent` if its pod does not exist. */
export type Scrape =
  { readonly state: 'up'; readonly body: string } | { readonly state: 'down' | 'absent' };

export interface MemberScrapes {
  /** The scrapes of the gated sidecar. */
  readonly sidecar: readonly Sample<Scrape>[];
  /** This list is empty if the server exports no metrics. */
  readonly server: readonly Sample<Scrape>[];
}

export interface RecordedMember {
  readonly pod: string;
  readonly writes: readonly Sample[];
  readonly scrapes: MemberScrapes;
}

export interface Recording extends Interval {
  readonly profile: string;
  readonly members: readonly RecordedMember[];
}

export function saveRecording(file: string, recording: Recording): void {
  // The default quality is too slow for the servers' metrics, which take tens of megabytes.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9 };
  writeFileSync(file, brotliCompressSync(JSON.stringify(recording), { params }));
}

export function loadRecording(file: string): Recording {
  return JSON.parse(brotliDecompressSync(readFileSync(file)).toString());
}
