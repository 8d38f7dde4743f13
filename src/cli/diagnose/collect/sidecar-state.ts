/** Reads what only a sidecar knows: the outages that page, and the member's past. The input is untrusted. */
import * as z from 'zod';
import { type Immutable, SERVER_STATES } from '../../../common/model/vocabulary.ts';
import { getField, getList } from '../../../common/util/pure/json-fields.ts';
import { reportedCodeSchema } from './sidecar-findings.ts';

const reason = reportedCodeSchema.optional().catch(undefined);

/** The first three fields are those of the report's `quorum`. A later release may send other reasons. */
export const sidecarStateSchema = z.object({
  writesBlockedBy: reason,
  writesFailing: reason,
  lost: z.literal(true).optional().catch(undefined),
  /** The result of the sidecar's own status request. */
  serverState: z.enum(SERVER_STATES).optional().catch(undefined),
  /** When the member's last healthy period began. It is null if the history has none, and absent if it was not read. */
  lastHealthyFrom: z.iso.datetime().nullable().optional().catch(undefined),
});
export type SidecarState = Immutable<z.infer<typeof sidecarStateSchema>>;

export function readSidecarState(report: unknown): SidecarState {
  const quorum = getField(report, 'quorum');
  return sidecarStateSchema.parse({
    writesBlockedBy: getField(quorum, 'writesBlockedBy'),
    writesFailing: getField(quorum, 'writesFailing'),
    lost: getField(quorum, 'lost'),
    serverState: getField(report, 'asked', 'server', 'state'),
  });
}

/** A member that joins and fails in a loop can look healthy for a shorter time. */
const MIN_HEALTHY_MS = 10_000;
/** The length that is assumed for a period that began before the sidecar's first scan. */
const UNKNOWN_PERIOD_MS = 60_000;

const healthyPeriodSchema = z.object({
  kind: z.literal('verdict'),
  from: z.literal('healthy'),
  at: z.iso.datetime(),
  lastedMs: z.number().min(MIN_HEALTHY_MS).nullable(),
});

/** Reads `lastHealthyFrom` from the response of `/api/v1/events`. */
export function readLastHealthyStart(events: unknown): string | null {
  const period = getList(events, 'transitions')
    .flatMap((transition) => healthyPeriodSchema.safeParse(transition).data ?? [])
    .at(-1);
  if (period === undefined) return null;
  const startMs = Date.parse(period.at) - (period.lastedMs ?? UNKNOWN_PERIOD_MS);
  return new Date(Math.max(0, startMs)).toISOString();
}
