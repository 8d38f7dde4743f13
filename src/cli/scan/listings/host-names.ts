import { isIPv4 } from 'node:net';

const NAME = String.raw`[A-Za-z\d][\w.-]{0,80}`;

/**
 * Patterns that capture the host name in shell prompts such as `[root@node01 ~ 18:31:01]#`, `[15:48
 * root@node01 ~]#`, `me@zk-0:~$`, `mbp:~ me$` and `zk-0$`.
 */
const PROMPTS: readonly RegExp[] = [
  new RegExp(
    String.raw`^[^\w[]{0,4}\[?(?:[\d:/-]{4,10}\s){0,2}[\w.-]{1,40}@(${NAME})(?:[\s:~/][^#$%>]{0,120})?(?:\][#$]|\]?\s?[#$%>❯](?:\s|$))`,
  ),
  new RegExp(String.raw`^[^\w]{0,4}(${NAME}):[^\s:]{1,60} [\w.-]{1,40}[$#%](?:\s|$)`),
  new RegExp(String.raw`^[^\w]{0,4}(${NAME})(?::[~/][^\s]{0,60})?\s?[$#](?:\s|$)`),
];
const NAMELESS_PROMPT =
  /^[^\w]{0,4}(?:(?:bash|sh|ash|zsh|ksh)(?:-[\d.]+)?|PS [A-Z]:\\[^>]{0,80}|[A-Z]:\\[^>]{0,80}|[~/][\w./-]{0,60})?\s?[$#>](?:\s|$)/;
const SHELLS = /^(?:bash|sh|ash|zsh|ksh)(?:-[\d.]+)?$/;

/**
 * Patterns that capture the arguments of commands that execute in a pod, in a container or on a
 * remote host.
 */
const REMOTE_COMMANDS: readonly RegExp[] = [
  /\b(?:kubectl|oc|k)\s(?:[^|;]{0,120}\s)?(?:exec|rsh|debug)\s+(.{1,200})/,
  /\b(?:docker|podman|nerdctl|crictl|lxc)\s(?:container\s)?exec\s+(.{1,200})/,
  /\bssh\s+(.{1,200})/,
];
const OPTION_WITH_VALUE =
  /^(?:-[ncupliFJoe]|--namespace|--container|--user|--context|--image|--target|--profile|--workdir)$/;

/**
 * A shell prompt, remote command or heading in pasted terminal output that shows which host printed
 * the following lines. `host` is `null` for a prompt without a host name.
 */
interface HostNameHint {
  readonly host: string | null;
}

const FILE = /\.(?:sh|py|txt|log|cfg|conf|ya?ml|json|properties|md|exe|jar)$/i;

/**
 * Determines which host printed the following terminal output. The line may be a shell prompt, a
 * command such as `ssh HOST` or `kubectl exec POD`, or a heading such as `node1:`.
 */
export function parseHostFromPromptOrHeading(line: string): HostNameHint | null {
  const text = line.slice(0, 400);
  for (const pattern of REMOTE_COMMANDS) {
    const name = parseTarget(pattern.exec(text)?.[1]);
    if (name !== null) return { host: name };
  }
  for (const pattern of PROMPTS) {
    const name = pattern.exec(text)?.[1];
    if (name !== undefined && !SHELLS.test(name)) return { host: name };
  }
  const heading = parseHeading(text);
  if (heading !== null) return { host: heading };
  return NAMELESS_PROMPT.test(text) ? { host: null } : null;
}

/**
 * Parses the host name from the line prefix of a log or parallel shell, such as `zk-0 | `, `zk1: `
 * or `Nov 25 10:00:00 zk-0 agent: `.
 */
export function parseHostFromLogPrefix(before: string): string | null {
  const text = before.trim().slice(-120);
  const syslog = /^[A-Z][a-z]{2}\s{1,2}\d{1,2} [\d:]{8} ([\w.-]{1,80})\s/.exec(text)?.[1];
  if (syslog !== undefined) return syslog;
  const pod = /^\[pod\/([\w.-]{1,80})\/[\w.-]{1,80}\]$/.exec(text)?.[1];
  if (pod !== undefined) return pod;
  const name =
    /(?:^|\s)\[?([A-Za-z][\w.-]{0,80})\]?\s{0,30}[|:]$/.exec(text)?.[1] ??
    /^\[([A-Za-z][\w.-]{0,80})\]$/.exec(text)?.[1];
  return name !== undefined && looksLikeHost(name) ? name : null;
}

/** Returns the host or pod name in the first positional argument of a command. */
function parseTarget(args: string | undefined): string | null {
  if (args === undefined) return null;
  const words = args.trim().split(/\s+/);
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at] ?? '';
    if (word === '--') return null;
    if (OPTION_WITH_VALUE.test(word)) at += 1;
    else if (!word.startsWith('-')) {
      const name = word
        .replace(/^.*@/, '')
        .replace(/^(?:pods?|po)\//, '')
        .replace(/['":]+$/, '');
      return new RegExp(`^${NAME}$`).test(name) ? name : null;
    }
  }
  return null;
}

/**
 * Extracts the host name or label from a heading above netstat or ss output, such as `zk-0:`, `===
 * node2 ===`, `# Server 1`, `zk1 | CHANGED | rc=0 >>` or `Before:`.
 */
function parseHeading(text: string): string | null {
  const ansible = /^([\w.-]{1,80}) \| (?:CHANGED|SUCCESS|FAILED)\b/.exec(text)?.[1];
  if (ansible !== undefined) return ansible;
  const inner = text.replace(/^[\s=#*_<>\-[\]]+|[\s=#*_<>\-:：[\]]+$/g, '');
  if (inner.length > 60 || inner === text.trim()) return null;
  // Reduce a heading such as `On node1 (leader)` to the host name.
  const bare = inner
    .replace(/\s{0,4}[(（][^()（）]{1,30}[)）]$/, '')
    .replace(/^(?:on|from|in)\s/i, '');
  const worded =
    /^(?:node|host|server|pod|member|broker|machine|zookeeper|zk|节点|服务器|主机)[\s:#]{0,3}([\w.-]{1,40})$/i.exec(
      bare,
    );
  if (worded !== null) return bare;
  if (/^(?:before|after|vorher|nachher|avant|après|antes|después)$/i.test(bare)) return bare;
  if (isIPv4(bare)) return bare;
  return new RegExp(`^${NAME}$`).test(bare) && looksLikeHost(bare) ? bare : null;
}

/**
 * Guesses whether a word is a host name. The word must contain a letter and also a digit, hyphen or
 * dot, as in `node1`, and must not be a file name or a protocol name such as `tcp6`.
 */
function looksLikeHost(word: string): boolean {
  return (
    !FILE.test(word) &&
    /[A-Za-z]/.test(word) &&
    /[\d.-]/.test(word) &&
    !/^(?:tcp|udp|ipv)[46]?$/i.test(word)
  );
}

/**
 * Returns whether two names refer to the same host. A short name matches its fully qualified form.
 */
export function isSameHost(a: string, b: string): boolean {
  const [short, long] =
    a.length <= b.length ? [a.toLowerCase(), b.toLowerCase()] : [b.toLowerCase(), a.toLowerCase()];
  return long === short || long.startsWith(`${short}.`);
}
