/** Writes the steps of `failover.ts` as shell scripts, which a person runs in the server's container. */
import { quoteShellArgument } from '../../../../model/shell.ts';
import { MIN_DOWN_AFTER_MS } from '../../../../profiles/redis-sentinel.ts';
import type { HandoverScriptInput } from '../procedure.ts';
import { CATCH_UP_MS, PAUSE_MS, PROMOTION_MS, SHORT_DOWN_AFTER } from './failover.ts';

const PASSWORD_VARIABLE = /^(?:(?:REDIS|VALKEY)_PASSWORD(?:_FILE)?|AUTH)$/;

export function formatClusterFailover(input: HandoverScriptInput): string[] {
  return [
    ...formatLogin(input),
    `${formatClient(input)} -p ${input.ports.partner} CLUSTER FAILOVER`,
  ];
}

/** The script runs with `sh -e`. `ROLE` prints the master's offset, and then the host, port and offset of each replica. */
export function formatSentinelFailover(input: HandoverScriptInput): string[] {
  const { ports, group = 'MASTER-NAME', partnerHost } = input;
  const name = quoteShellArgument(group);
  const awaitReplicas = `await synced ${CATCH_UP_MS / 1_000}`;
  return [
    ...formatLogin(input),
    `master() { ${formatClient(input)} -p ${ports.primary} "$@"; }`,
    `sentinel() { ${formatClient(input)} -h ${quoteShellArgument(partnerHost)} -p ${ports.partner} "$@"; }`,
    'mark() { set -- $(master ROLE); end=$2; [ "$1" = master ] || { echo "not the master" >&2; false; }; }',
    'synced() { set -- $(master ROLE); [ "$1" = master ] && [ "$5" ] || return; while [ "$5" ]; do [ "$5" -ge "$end" ] || return; shift 3; done; }',
    `moved() { new=$(sentinel SENTINEL GET-MASTER-ADDR-BY-NAME ${name}) && [ "$new" != "$old" ]; }`,
    `moving() { case $(sentinel SENTINEL MASTER ${name}) in *s_down*|*failover_in_progress*) ;; *) moved;; esac; }`,
    'await() { left=$2; until "$1"; do [ $((left -= 1)) -ge 0 ] || { echo "not $1" >&2; return 1; }; sleep 1; done; }',
    `old=$(sentinel SENTINEL GET-MASTER-ADDR-BY-NAME ${name})`,
    // These lines change nothing. They end the script before the pause if a later step would fail.
    `state=$(sentinel SENTINEL MASTER ${name}); set -- \${state#*down-after-milliseconds}`,
    `[ "$1" -ge ${MIN_DOWN_AFTER_MS} ] || { echo "${SHORT_DOWN_AFTER}" >&2; exit 1; }`,
    'mark; master REPLICAOF NO ONE; master CLIENT UNPAUSE',
    awaitReplicas,
    'trap "" HUP INT PIPE',
    `master CLIENT PAUSE ${PAUSE_MS} WRITE`,
    `mark && ${awaitReplicas} && { moved || sentinel SENTINEL FAILOVER ${name}; } || moving || { master CLIENT UNPAUSE; exit 1; }`,
    `await moved ${PROMOTION_MS / 1_000}`,
    'master REPLICAOF $new',
    'master CLIENT KILL TYPE normal || true',
    'master CLIENT UNPAUSE',
  ];
}

/** The password comes from the container, so that it appears neither in the output nor in any arguments. */
function formatLogin({ variableNames, client }: HandoverScriptInput): string[] {
  if (client?.authorization == null || variableNames.includes('REDISCLI_AUTH')) return [];
  const name = variableNames.find((one) => PASSWORD_VARIABLE.test(one));
  if (name === undefined)
    return ['echo "Password of the default user:"; read -r REDISCLI_AUTH; export REDISCLI_AUTH'];
  return [`export REDISCLI_AUTH="${name.endsWith('_FILE') ? `$(cat "$${name}")` : `$${name}`}"`];
}

/** A certificate whose path no variable of the container names gets a placeholder, such as CA_FILE. */
function formatClient({ image, variableNames, client }: HandoverScriptInput): string {
  const program = `${image.includes('valkey') ? 'valkey' : 'redis'}-cli -e`;
  if (client?.tls == null) return program;
  const findFile = (suffix: string): string => {
    const name = ['REDIS', 'VALKEY']
      .map((prefix) => `${prefix}_TLS_${suffix}`)
      .find((one) => variableNames.includes(one));
    return name === undefined ? suffix : `"$${name}"`;
  };
  const identity =
    client.tls.cert === undefined
      ? ''
      : ` --cert ${findFile('CERT_FILE')} --key ${findFile('KEY_FILE')}`;
  return `${program} --tls --cacert ${findFile('CA_FILE')}${identity}`;
}
