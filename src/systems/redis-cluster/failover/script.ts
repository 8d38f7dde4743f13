/** Writes the failover of Redis Cluster as a script that runs in the replica's container. */
import type { HandoverScriptInput } from '../../shared/failover.ts';
import { formatPrologue } from '../../shared/redis/failover/script.ts';
import { CATCH_UP_MS, PROMOTION_MS } from '../../shared/redis/failover/session.ts';
import { type CLUSTER_PRECONDITIONS, OPEN_SLOT_REMEDY } from './preconditions.ts';

export function formatClusterFailover(input: HandoverScriptInput): string[] {
  const checks: Record<keyof typeof CLUSTER_PRECONDITIONS, readonly string[]> = {
    // The script needs no test in advance, because a rejected CLUSTER FAILOVER changes nothing.
    'commands-allowed': [],
    'successor-writable': [
      'writable replica || ! writable master || fail "the replica cannot save its data or has reached maxmemory"',
    ],
    'replica-known-to-majority': [
      `views() { replica CLUSTER NODES | while read -r id at flags x x x x x slots; do if [ "$slots" ]; then at=\${at%@*}; echo $(has "$flags" ,fail || cli \${at%:*} \${at##*:} CLUSTER NODES </dev/null); fi; done; }`,
      `known() { views | { lead=0; while read -r view; do set -- \${view#*"$self "}; [ "$3" = "$owner" ] && lead=$((lead + 1)) || lead=$((lead - 1)); done; [ $lead -gt 0 ]; }; }`,
      `await known ${PROMOTION_MS / 1_000} || fail "no majority of the masters knows this replica"`,
    ],
    'replica-caught-up': [
      'end=$(field master_repl_offset: master INFO replication) || fail "the master cannot be read"',
      'synced() { [ "$(field master_link_status: replica INFO)" = up ] && [ "$(field slave_repl_offset: replica INFO)" -ge "$end" ]; }',
      `await synced ${CATCH_UP_MS / 1_000} || fail "the replica lags behind its master"`,
    ],
    'no-open-slot': [
      `closed() { mark=$1; shift; for word; do ! has "$word" "$mark" || { word=\${word#?}; fail "slot \${word%%-*} is migrating; ${OPEN_SLOT_REMEDY}"; }; done; }`,
      'nodes=$(master CLUSTER NODES); has "$nodes" myself || fail "$nodes"; closed "[" $nodes; closed "-$owner]" $(views)',
    ],
  };
  return [
    ...formatPrologue(input),
    `replica() { cli 127.0.0.1 ${input.ports.partner} "$@"; }`,
    'set -- $(replica ROLE); [ "$1" = slave ] || fail "this server is not a replica: $*"; old="$2 $3"',
    'master() { cli $old "$@"; }',
    'self=$(replica CLUSTER MYID); owner=$(master CLUSTER MYID)',
    ...Object.values(checks).flat(),
    'ok replica CLUSTER FAILOVER',
    'moved() { [ "$(field role: master INFO replication)" = slave ]; }',
    `await moved ${PROMOTION_MS / 1_000} || fail "the replica has not been elected; its log has the cause"`,
    'master CLIENT UNPAUSE >/dev/null || true; echo "The role has moved."',
  ];
}
