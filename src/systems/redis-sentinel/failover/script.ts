/** Writes the failover by Sentinel as a script that runs in the master's container. */

import { isAccepted } from '../../../common/problems/rollout-risks.ts';
import { quoteShellArgument } from '../../../common/util/pure/shell.ts';
import type { HandoverScriptInput } from '../../shared/failover.ts';
import { INVALID_ARGUMENT } from '../../shared/redis/failover/preconditions.ts';
import { formatPrologue } from '../../shared/redis/failover/script.ts';
import { CATCH_UP_MS, PROMOTION_MS } from '../../shared/redis/failover/session.ts';
import { PAUSE_MS } from './failover.ts';
import {
  FAILOVER_ABORT,
  MIN_TIMEOUTS,
  PROMOTION_COMMANDS,
  type SENTINEL_PRECONDITIONS,
} from './preconditions.ts';

const AWAIT_REPLICAS = `await synced ${CATCH_UP_MS / 1_000}`;
/** A sentinel looks for new replicas every ten seconds. */
const DISCOVERY_SECONDS = 12;

/** `ROLE` prints the master's offset, and then the host, port and offset of each replica. */
export function formatSentinelFailover(input: HandoverScriptInput): string[] {
  const { ports, group = 'MASTER-NAME', partnerHost } = input;
  const name = quoteShellArgument(group);
  return [
    ...formatPrologue(input),
    `master() { cli 127.0.0.1 ${ports.primary} "$@"; }`,
    `own=${quoteShellArgument(partnerHost)}:${ports.partner}`,
    `peer() { cli \${at%:*} \${at##*:} "$@"; }`,
    // redis-cli 6.2 exits if it has a password that the server does not need.
    'pong=$(unset REDISCLI_AUTH; at=$own; peer PING)',
    'ask() ( [ "$pong" != PONG ] || unset REDISCLI_AUTH; peer "$@" )',
    'sentinel() ( at=$own; ask "$@" )',
    // This function prints the address of each entry whose flags are $2, unless its field $3 is 0.
    `list() { for word in $(sentinel SENTINEL $1 ${name}); do case $key in ip) at=$word;; port) at=$at:$word;; flags) flags=$word;; $3) [ $flags != $2 ] || [ $word = 0 ] || echo $at;; esac; key=$word; done; }`,
    'mark() { set -- $(master ROLE); end=$2; [ "$1" = master ]; }',
    'synced() { set -- $(master ROLE); [ "$1" = master ] && [ "$5" ] || return; while [ "$5" ]; do [ "$5" -ge "$end" ] || return; shift 3; done; }',
    `address() { set -- $(sentinel SENTINEL GET-MASTER-ADDR-BY-NAME ${name}); echo "$*"; [ $# = 2 ]; }`,
    'moved() { new=$(address) && [ "$new" != "$old" ]; }',
    `moving() { case $(sentinel SENTINEL MASTER ${name}) in *s_down*|*failover_in_progress*) ;; *) moved;; esac; }`,
    'old=$(address) || fail "the sentinel names no master: $old"',
    'mark || fail "this server is not the master: $(master ROLE)"',
    ...Object.values(formatChecks(input, name)).flat(),
    'ok master CLIENT UNPAUSE',
    'trap "" HUP INT QUIT TERM TSTP PIPE',
    `ok master CLIENT PAUSE ${PAUSE_MS} WRITE`,
    // An empty reply was lost, so the failover may have started.
    'reply="a replica lags behind the master"',
    `mark && ${AWAIT_REPLICAS} && { moved || ok sentinel SENTINEL FAILOVER ${name} || [ -z "$reply" ]; } || moving || { master CLIENT UNPAUSE; fail "the failover has not started: $reply"; }`,
    `await moved ${PROMOTION_MS / 1_000} || fail "the sentinel has not reported a promotion in time, so read its log"`,
    'ok master REPLICAOF $new',
    'for type in normal pubsub; do master CLIENT KILL TYPE $type >/dev/null || true; done',
    'ok master CLIENT UNPAUSE; echo "The role has moved."',
  ];
}

/** The lag comes before the requests to the replicas, because redis-cli would wait for a frozen replica without end. */
function formatChecks(
  input: HandoverScriptInput,
  name: string,
): Record<keyof typeof SENTINEL_PRECONDITIONS, readonly string[]> {
  const commands = PROMOTION_COMMANDS.map((command) => `"${command.join(' ')}"`).join(' ');
  return {
    'commands-allowed': [
      'may() { reply=$("$@"); case $reply in NO*|*"unknown command"*) fail "$2 is denied or disabled: $reply";; esac; }',
      `bad=${INVALID_ARGUMENT}; may master REPLICAOF $bad $bad; may sentinel SENTINEL FAILOVER $bad`,
    ],
    'no-other-failover': [
      'sentinels="$own $(list SENTINELS sentinel down-after-milliseconds)"; id=$(field run_id: master INFO)',
      `state() { field $1 ask SENTINEL MASTER ${name}; }`,
      'for at in $sentinels; do [ "$(state runid) $(state flags)" = "$id master" ] || fail "the sentinel $at does not regard this server as a working master"; done',
      'has "$(master INFO)" state:no-failover || fail "the master is running a FAILOVER command, or is older than Redis 6.2"',
    ],
    'sentinel-not-in-tilt': [
      'has "$(sentinel INFO)" sentinel_tilt:0 || fail "the sentinel is in TILT mode"',
    ],
    'timeouts-long-enough': MIN_TIMEOUTS.map(
      ({ setting, minMs, effect }) =>
        `for at in $sentinels; do [ "$(state ${setting})" -ge ${minMs} ] || fail "the sentinel $at ${effect}; set ${setting} to at least ${minMs}"; done`,
    ),
    'replicas-caught-up': [`mark; ${AWAIT_REPLICAS} || fail "a replica lags behind the master"`],
    'replica-has-priority': [
      'found() { replicas=$(list REPLICAS slave slave-priority); [ "$replicas" ]; }',
      `await found ${DISCOVERY_SECONDS} || fail "the sentinel lists no working replica with a replica-priority above 0"`,
    ],
    'candidates-replicate': [
      'for at in $replicas; do [ "$(field master_link_status: peer INFO) $(field master_replid: peer INFO)" = "up $(field master_replid: master INFO)" ] || fail "the replica $at is not in sync with the master"; done',
    ],
    'promotion-allowed': [
      `clients() { all=$(peer CLIENT LIST TYPE pubsub); has "$all" name=sentinel- && echo "\${all#*name=sentinel-}"; }`,
      'allowed() { case $(peer ACL DRYRUN "$user" $1) in OK|ERR*|NOPERM*) ;; *) false;; esac; }',
      'need() { allowed "$1" || fail "the ACL user of the sentinels may not run $1 on $at"; }',
      `for at in $replicas; do user=$(field " user=" clients) || true; for command in ${commands}; do`,
      ...(isAccepted(input, 'command-renamed')
        ? []
        : [
            `  ! has "$(peer \${command%% *})" "unknown command" || fail "\${command%% *} is disabled or renamed on $at, so the sentinels cannot promote it"`,
          ]),
      '  need "$command"; allowed MULTI || continue 2',
      'done',
      `! has "$(sentinel INFO)" valkey_version:${FAILOVER_ABORT.valkeyVersion} || need "${FAILOVER_ABORT.command.join(' ')}"; done`,
    ],
    'successor-writable': [
      'for at in $replicas; do writable peer || ! writable master || fail "the replica $at cannot save its data or has reached maxmemory"; done',
    ],
  };
}
