/** The tools whose lists of sockets `scan --input` can parse. */
export type SocketToolName =
  'netstat' | 'bsd-netstat' | 'windows-netstat' | 'ss' | 'lsof' | 'proc' | 'columns';

/** Describes an output format that `scan --input` accepts, such as that of netstat or ss. */
interface SupportedFormat {
  readonly name: string;
  /**
   * Example commands that print this format, for the documentation. Their output is also accepted
   * if they have additional options.
   */
  readonly commands: string;
  /** The command to recommend if a user's output is incomplete. It prints all TCP sockets. */
  readonly run: string;
  /**
   * The socket details that this tool does not print, such as TCP timers, for the documentation.
   */
  readonly lacks: string;
}

/** The supported formats by tool. The table in DIAGNOSE.md is generated from this object. */
export const SUPPORTED_FORMATS: Readonly<Record<SocketToolName, SupportedFormat>> = {
  proc: {
    name: '/proc/net/tcp',
    commands: '`cat /proc/net/tcp /proc/net/tcp6`',
    run: 'cat /proc/net/tcp /proc/net/tcp6',
    lacks: 'nothing; both complete tables are equivalent to a scan in the pod',
  },
  ss: {
    name: 'ss',
    commands:
      '`ss -tan`, with `-p`, `-e`, `-i`, `-o`, `-m`, `-H`, `-O`; `ss -an`; state and port filters',
    run: 'ss -tanp',
    lacks: 'the socket owner (unless `-p` or `-e` is used) and TCP timers (unless `-o` is used)',
  },
  netstat: {
    name: 'netstat',
    commands: '`netstat -tan`, with `-p`, `-e`, `-o`, `-W`; states and headers in any language',
    run: 'netstat -tan',
    lacks:
      'the socket owner (unless `-p` or `-e` is used), TCP timers (unless `-o` is used) and the ends of long IPv6 addresses (unless `-W` is used)',
  },
  'bsd-netstat': {
    name: 'netstat of BSD and macOS',
    commands: '`netstat -an`, `netstat -anv -p tcp`',
    run: 'netstat -an -p tcp',
    lacks: 'socket owners and TCP timers',
  },
  'windows-netstat': {
    name: 'netstat of Windows',
    commands: '`netstat -ano`, `netstat -an`',
    run: 'netstat -ano',
    lacks: 'socket queue sizes, socket owners and TCP timers',
  },
  lsof: {
    name: 'lsof',
    commands: '`lsof -nP -iTCP`, `lsof -i :PORT`, `lsof -a -p PID -i`',
    run: 'lsof -nP -iTCP',
    lacks:
      "socket queue sizes, TCP timers, closed connections, and other users' sockets (unless lsof runs as root)",
  },
  columns: {
    name: 'columns of netstat',
    commands: "both addresses and the state, as printed by `awk '{print $4,$5,$6}'`",
    run: 'netstat -tan',
    lacks: 'socket queue sizes, socket owners and TCP timers',
  },
};

/**
 * Command output that `scan --input` recognizes but cannot use, such as that of `docker ps`.
 * `pattern` identifies the output, and `run` is the command that the error message suggests
 * instead.
 */
interface UnsupportedFormat {
  readonly name: string;
  readonly pattern: RegExp;
  readonly run: string;
}

const PROC = 'cat /proc/net/tcp /proc/net/tcp6';

/**
 * Output that users paste by mistake instead of a list of TCP sockets. Recognizing the format lets
 * the error message suggest the right command. Each pattern must run in linear time, because the
 * input is untrusted.
 */
export const UNSUPPORTED_FORMATS: readonly UnsupportedFormat[] = [
  {
    name: 'docker ps',
    pattern: /\bCONTAINER ID\b|\d->\d{1,5}\/(?:tcp|udp)/,
    run: `docker exec CONTAINER ${PROC}`,
  },
  {
    name: 'kubectl get',
    pattern:
      /^[ \t]{0,20}(?:NAMESPACE[ \t]+)?NAME[ \t]+(?:READY|TYPE|ENDPOINTS|STATUS|DATA|AGE)\b/m,
    run: `kubectl exec POD -- ${PROC}`,
  },
  {
    name: 'nmap',
    pattern: /\bNmap scan report\b|^PORT\s+STATE\s+SERVICE/m,
    run: `${PROC} on the host itself`,
  },
  {
    name: 'Get-NetTCPConnection',
    pattern: /\bLocalAddress\s+LocalPort\s+RemoteAddress\b/,
    run: 'netstat -ano',
  },
  {
    name: 'netstat of Solaris or illumos',
    pattern: /\bSwind\s+Send-Q\s+Rwind\s+Recv-Q\b/,
    run: 'lsof -nP -iTCP',
  },
  { name: 'netstat -L', pattern: /\bCurrent listen queue sizes\b/, run: 'netstat -an -p tcp' },
  { name: 'sockstat', pattern: /\bFOREIGN ADDRESS\b/, run: 'netstat -an -p tcp' },
  { name: 'ss -s', pattern: /^[ \t]{0,20}TCP:[ \t]+\d+ \(estab\b/m, run: 'ss -tan' },
  {
    name: 'netstat -r or -i',
    pattern: /\bKernel (?:IP routing|Interface) table\b|^Routing tables\b/im,
    run: 'netstat -tan',
  },
  {
    name: 'netstat -s',
    pattern: /\bsegments? (?:retransmit|received|sent out)/,
    run: 'netstat -tan',
  },
  { name: 'conntrack', pattern: /\bsrc=\S{1,50} dst=\S{1,50} sport=/, run: PROC },
  { name: 'tcpdump', pattern: /\bIP6? \S{1,60} > \S{1,60}: (?:Flags|tcp)\b/, run: PROC },
  { name: 'lsof -F', pattern: /^p\d{1,10}\r?\nc\S/m, run: 'lsof -nP -iTCP' },
  { name: 'fuser', pattern: /^[ \t]{0,20}\d{1,5}\/tcp:\s+\d/m, run: 'ss -tanp' },
  { name: 'a table of /proc/net/udp', pattern: /\blocal_address\b.{0,200}\bdrops\b/, run: PROC },
  {
    name: 'a listing of only UDP sockets',
    pattern: /^[ \t]{0,20}(?:udp[46]?|UDP|UNCONN)\s/m,
    run: 'ss -tan',
  },
  {
    name: 'a list of port numbers',
    pattern: /^[ \t]{0,20}\d{1,5}[ \t]{0,20}\r?\n[ \t]{0,20}\d{1,5}[ \t\r]{0,20}$/m,
    run: 'netstat -tan',
  },
];

/** Only this many leading characters are searched to identify an unsupported format. */
const MAX_DETECTION_CHARS = 100_000;

/**
 * Recognizes a server log that was passed to `scan --input` by mistake. It matches a log level, a
 * Java exception, a JSON log entry, or a timestamp followed by a one-character level.
 */
const LOG_LINE =
  /\b(?:INFO|WARN|ERROR|FATAL)\b|\bjavax?\.[\w.]{1,80}(?:Exception|Error)\b|"(?:level|msg|message|log)":|:\d\d\.\d{3,6} (?:[#*]|[CEWNI] \|) /;

/**
 * Builds the error message for a `scan --input` file that contains no TCP socket. The message says
 * what the file seems to be and which command to run instead.
 */
export function explainUnsupportedInput(text: string): string {
  const beginning = text.slice(0, MAX_DETECTION_CHARS);
  const known = UNSUPPORTED_FORMATS.find(({ pattern }) => pattern.test(beginning));
  const accepted = 'paste the output of netstat -na, ss -tan or cat /proc/net/tcp';
  if (known === undefined && LOG_LINE.test(beginning)) {
    return 'contains no TCP socket: it looks like a server log; run quorum-probe diagnose --log FILE';
  }
  if (known === undefined) return `contains no TCP socket; ${accepted}`;
  return `contains no TCP socket: it looks like ${known.name}, which is not supported; run ${known.run}, or ${accepted}`;
}
