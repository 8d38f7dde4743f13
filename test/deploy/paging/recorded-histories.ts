/** Converts the recordings of real ensembles to histories. Their writes say when the outage was. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { loadRecording, type Scrape } from '../../extended/lab/accuracy/alerts/recording.ts';
import { findOutages } from '../../extended/lab/accuracy/alerts/score.ts';
import { resolveTestPath } from '../../runner/parts.ts';
import {
  defineHarmless,
  type History,
  NO_PODS,
  type Phase,
  type Pod,
  WARM_UP_SECONDS,
} from './history.ts';

const FOLDER = resolveTestPath('fixtures/alerts');

export function loadRecordedHistories(): History[] {
  return readdirSync(FOLDER).map(loadHistory);
}

function loadHistory(file: string): History {
  const recording = loadRecording(join(FOLDER, file));
  const { startMs, endMs, members } = recording;
  const timelines = members.map(({ scrapes }) =>
    scrapes.sidecar.map(({ atMs, value }) => ({ atMs, pod: parseScrape(value) })),
  );
  const phases = Array.from(
    { length: Math.floor((endMs - startMs) / 1000) },
    (_, second): Phase => {
      const nowMs = startMs + second * 1000;
      const pods = timelines.map(
        (list) => list.findLast(({ atMs }) => atMs <= nowMs)?.pod ?? 'gone',
      );
      return [1, { pods }];
    },
  );
  const [outage] = findOutages(recording);
  const before = phases[0]?.[1] ?? NO_PODS;
  // A recording of an outage ends before the repair.
  const after = outage === undefined ? (phases.at(-1)?.[1] ?? before) : before;
  return {
    ...defineHarmless(file.replace('.json.br', ''), phases, { before, after }),
    ...(outage !== undefined && {
      outage: {
        startSeconds: WARM_UP_SECONDS + outage.startSeconds,
        endSeconds: WARM_UP_SECONDS + outage.endSeconds,
      },
    }),
  };
}

function parseScrape(scrape: Scrape): Pod {
  if (scrape.state !== 'up') return scrape.state === 'down' ? 'unreached' : 'gone';
  const { body } = scrape;
  const readGauge = (name: string): string | undefined =>
    new RegExp(`^quorum_probe_${name} (\\S+)$`, 'm').exec(body)?.[1];
  const listActive = (name: string, label: string): string[] =>
    body.match(new RegExp(`(?<=^quorum_probe_${name}\\{${label}=")[^"]+(?=.*\\} 1$)`, 'gm')) ?? [];
  const inQuorum = { 0: false, 1: true }[readGauge('in_quorum') ?? ''] ?? null;
  const [role = 'unknown'] = listActive('member_role', 'role');
  return {
    inQuorum,
    role,
    findings: listActive('finding', 'code'),
    isPrimary: role === 'leader' && inQuorum !== false,
    ...(readGauge('writes_blocked') === '1' && { blockedBy: 'writes-refused' }),
  };
}
