import type { LogRules } from '../../common/model/log-schema.ts';
import { OUTAGE } from '../shared/logs/common.ts';

/**
 * NuRaft logs the first line when it wins an election. Each new leader appends the configuration to
 * its log, and every member logs the second line when that entry is committed.
 */
const JOINED = /Server is elected as leader for term|config at index \d+ is committed/.source;

const LEFT = /should be alive to proceed commit|Election timeout, initiate leader election/.source;

export const CLICKHOUSE_KEEPER_LOG_RULES: LogRules = {
  started: /Starting ClickHouse Keeper/.source,
  joined: JOINED,
  left: LEFT,
  signatures: [
    {
      ...OUTAGE,
      code: 'no-leader',
      // A healthy member also logs an election timeout, and its return is not logged at the level Warning.
      pattern: /should be alive to proceed commit/.source,
      until: JOINED,
      title: 'the leader has lost its majority',
      cause:
        'Too few members answered the leader, and the log shows no new leader since. These lines do not show why.',
      remedy:
        'Check that a majority of the members run, and that they reach each other on the Raft port (9234). Then read the logs of the other members.',
    },
    // NuRaft counts the pre-votes in a row that too few members have answered. A few of them are
    // normal while the members start.
    {
      ...OUTAGE,
      code: 'no-leader',
      pattern: /responded for pre-vote .{1,200} failure count (?:[5-9]|\d{2,})/.source,
      until: JOINED,
      title: 'too few peers answer for an election, so the member has no quorum',
      cause:
        'The member keeps asking for votes, and no majority answers. These lines do not show why.',
      remedy:
        'Check that a majority of the members run, and that they reach each other on the Raft port (9234). Then read the logs of the other members.',
    },
  ],
};
