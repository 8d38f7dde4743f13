import type { Profile } from '../../../common/model/profile.ts';
import {
  recordServerStatus,
  type TrackedServerStatus,
} from '../../../common/model/server-status.ts';
import type { ServerResponse } from '../../../systems/shared/status/adapter.ts';
import type { ServerTarget } from '../../../systems/shared/status/connection.ts';
import type { Endpoint } from '../../../systems/shared/status/hosts.ts';
import { queryServerOnce, type Timers } from './query.ts';

const INTERVAL_MS = 1_000;
/** The requests span five seconds, which is long enough to report stalled commits. */
const MAX_REQUESTS = 6;

interface SampleOptions extends Timers {
  /** Returns true if the responses so far are inconclusive. */
  readonly needsAnother: (history: TrackedServerStatus) => boolean;
  /** If true, the first request does not read the member list either. */
  readonly srvrOnly?: boolean;
}

/**
 * Queries a server a few times for a command that runs only once, because a single response cannot
 * prove stalled commits or a hang. The requests end early if the server's state changes. If the
 * server no longer shows that it serves, that response replaces `first`, which is then outdated.
 */
export async function sampleServerStatus(
  profile: Profile,
  target: Endpoint & Partial<ServerTarget>,
  { clock, delay, needsAnother, srvrOnly = false }: SampleOptions,
): Promise<{ readonly first: ServerResponse; readonly history: TrackedServerStatus }> {
  const timers = { clock, delay };
  const first = await queryServerOnce(profile, target, { srvrOnly, timers });
  let history = recordServerStatus(null, first.status, clock());
  while (history.consecutive < MAX_REQUESTS && needsAnother(history)) {
    await delay(INTERVAL_MS);
    const { status, srvr } = await queryServerOnce(profile, target, { srvrOnly: true, timers });
    if (status.state !== first.status.state) {
      if (first.status.state !== 'serving') break;
      const latest = { ...status, members: first.status.members };
      return {
        first: { status: latest, srvr, hadAnswered: true },
        history: recordServerStatus(history, latest, clock()),
      };
    }
    const commits = status.commits && { ...first.status.commits, ...status.commits };
    history = recordServerStatus(history, { ...first.status, commits }, clock());
  }
  return { first, history };
}
