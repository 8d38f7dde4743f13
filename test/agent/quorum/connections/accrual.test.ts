import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  getMissedHeartbeatThresholds,
  type HeartbeatState,
  hasHeartbeatStopped,
  measureSilenceMs,
  updateHeartbeat,
} from '../../../../src/agent/quorum/connections/heartbeat.ts';
import { phiDetector, SUSPECTS } from './phi-accrual.ts';

interface Phase {
  readonly phase: string;
  /** The time of the scan and the time at which data last arrived. */
  readonly readings: readonly (readonly [number, number])[];
}

/**
 * Heartbeats that `test/extended/lab/record-heartbeats.ts` recorded on a ZooKeeper 3.8 follower with a
 * tickTime of 2 s.
 */
const RECORDED: readonly Phase[] = JSON.parse(
  readFileSync(new URL('../../../fixtures/heartbeats/zookeeper.json', import.meta.url), 'utf8'),
);
const PAUSE = 'leader stands still';
const TICK_MS = 250;

type Detector = (nowMs: number, heardAtMs: number) => boolean;

function createFixedThresholdDetector(): Detector {
  const heartbeat = { from: 'every-peer', everyMs: 1_000, timeoutMs: 10_000 } as const;
  let heard: HeartbeatState | null = null;
  let awakeSinceMs: number | null = null;
  return (nowMs, heardAtMs) => {
    awakeSinceMs ??= nowMs - 60_000;
    const age = { ageMs: nowMs - heardAtMs, nowMs, awakeSinceMs };
    heard = updateHeartbeat(heard, age, heartbeat);
    return hasHeartbeatStopped(
      heard,
      measureSilenceMs(age),
      getMissedHeartbeatThresholds(heartbeat),
    );
  };
}

function accrual(): Detector {
  const detector = phiDetector();
  return (nowMs, heardAtMs) => detector.read(nowMs, heardAtMs) >= SUSPECTS;
}

/** Counts the scans that wrongly suspect a running leader, by phase. */
function countFalseAlarms(detect: Detector, phases: readonly Phase[]): ReadonlyMap<string, number> {
  const alarms = new Map<string, number>();
  let pausedSinceMs = Number.NaN;
  for (const { phase, readings } of phases) {
    for (const [nowMs, heardAtMs] of readings) {
      const suspected = detect(nowMs, heardAtMs);
      if (phase === PAUSE) pausedSinceMs = heardAtMs;
      // The pause lasts until data arrives again.
      else if (heardAtMs !== pausedSinceMs)
        alarms.set(phase, (alarms.get(phase) ?? 0) + Number(suspected));
    }
  }
  return alarms;
}

/** Extends the recording's load phase to ten minutes, sampled every 250 ms. */
function extendLoadPhase(): readonly Phase[] {
  const LONGER_MS = 600_000;
  const [rest, load, after] = RECORDED;
  assert.ok(rest !== undefined && load !== undefined && after !== undefined);
  const fromMs = load.readings[0]?.[0] ?? 0;
  const ticks = Array.from({ length: LONGER_MS / TICK_MS }, (_, at) => fromMs + at * TICK_MS);
  const laterMs = LONGER_MS - ((load.readings.at(-1)?.[0] ?? 0) - fromMs);
  return [
    rest,
    { phase: load.phase, readings: ticks.map((nowMs) => [nowMs, nowMs] as const) },
    {
      phase: after.phase,
      readings: after.readings.map(([nowMs, heardAtMs]) => [nowMs + laterMs, heardAtMs + laterMs]),
    },
  ];
}

/** Measures how long it takes to detect a partition that starts at the end of a phase. */
function measureDetectionMs(detect: Detector, last: string): number {
  let end: readonly [number, number] = [0, 0];
  for (const { phase, readings } of RECORDED) {
    for (const reading of readings) {
      detect(...reading);
      end = reading;
    }
    if (phase === last) break;
  }
  const [fromMs, heardAtMs] = end;
  for (let nowMs = fromMs + TICK_MS; nowMs < fromMs + 60_000; nowMs += TICK_MS) {
    if (detect(nowMs, heardAtMs)) return nowMs - heardAtMs;
  }
  return Number.POSITIVE_INFINITY;
}

test('the recording contains idle heartbeats, load and a pause', () => {
  assert.deepEqual(
    RECORDED.map(({ phase }) => phase),
    ['rest', 'load', 'rest after load', PAUSE, 'rest after the pause'],
  );
  for (const { readings } of RECORDED) assert.ok(readings.length >= 5, `${readings.length}`);
});

test('data arrives continuously under load', () => {
  const ages = RECORDED.flatMap(({ phase, readings }) =>
    phase === 'load' ? readings.map(([nowMs, heardAtMs]) => nowMs - heardAtMs) : [],
  ).sort((a, b) => a - b);
  assert.ok((ages[Math.floor(ages.length / 2)] ?? 1_000) <= 4, ages.join());
});

test('neither detector suspects a healthy leader in the recording', () => {
  for (const detect of [createFixedThresholdDetector(), accrual()]) {
    const alarms = [...countFalseAlarms(detect, RECORDED).values()];
    assert.deepEqual(alarms, [0, 0, 0, 0]);
  }
});

test('φ-accrual reports a false failure after a long load, and the fixed threshold does not', () => {
  const byPhi = countFalseAlarms(accrual(), extendLoadPhase()).get('rest after load') ?? 0;
  assert.ok(byPhi > 0);
  assert.equal(
    countFalseAlarms(createFixedThresholdDetector(), extendLoadPhase()).get('rest after load'),
    0,
  );
});

test('the fixed threshold detects a partition after 2.5 heartbeats, and φ-accrual after 1.6 to 2.8 s', () => {
  const phases = ['rest', 'load', 'rest after load', 'rest after the pause'];
  for (const phase of phases) {
    const ms = measureDetectionMs(createFixedThresholdDetector(), phase);
    assert.ok(ms >= 2_500 && ms <= 3_000, `${phase}: ${ms} ms`);
  }
  const byPhi = phases.map((phase) => measureDetectionMs(accrual(), phase));
  assert.ok(Math.min(...byPhi) < 1_750 && Math.max(...byPhi) > 2_750, byPhi.join());
});
