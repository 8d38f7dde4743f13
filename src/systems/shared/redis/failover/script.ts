/** Writes the start of a failover script, which runs with `sh -e` and needs only `sleep`, `cat` and the server's CLI. */
import type { HandoverScriptInput } from '../../failover.ts';

const PASSWORD_VARIABLE = /^(?:(?:REDIS|VALKEY)_PASSWORD(?:_FILE)?|AUTH)$/;

/** The functions examine the replies, because redis-cli 6.0 cannot report an error in its exit code. */
export function formatPrologue(input: HandoverScriptInput): string[] {
  return [
    ...formatLogin(input),
    // The lines of INFO end with a carriage return.
    'set -f; IFS=$(printf " \\n\\r")',
    `cli() { host=$1 port=$2; shift 2; ${formatClient(input)} -h "$host" -p "$port" "$@"; }`,
    'fail() { echo "$1" >&2; exit 1; }',
    'has() { case $1 in *"$2"*) ;; *) false;; esac; }',
    'ok() { reply=$("$@") || true; case $reply in OK*) ;; *) echo "$*: $reply" >&2; false;; esac; }',
    `field() { key=$1; shift; text=$("$@") && has "$text" "$key" && set -- \${text#*"$key"} && echo "$1"; }`,
    'await() { left=$2; until "$1"; do [ $((left -= 1)) -ge 0 ] || return 1; sleep 1; done; }',
    'writable() { info=$($1 INFO memory); max=$(field maxmemory: echo "$info"); ! has "$($1 PING)" MISCONF && { [ "$max" = 0 ] || ! has "$info" noeviction || [ "$(field used_memory: echo "$info")" -lt "$max" ]; }; }',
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
  const program = `${image.includes('valkey') ? 'valkey' : 'redis'}-cli`;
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
