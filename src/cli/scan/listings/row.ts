import type { SocketLineParseError } from '../../../agent/sockets/proc-row.ts';
import {
  type Endpoint,
  type Owner,
  type Socket,
  type SocketTimer,
  TCP_STATES,
  type TcpState,
} from '../../../common/model/socket.ts';
import { type EndpointParseError, parseEndpoint } from './endpoint.ts';
import type { SocketToolName } from './formats.ts';

/**
 * The reason why a line of netstat, ss or lsof output could not be parsed: a malformed field, an
 * unreadable address or port, or an unknown format.
 */
export type RowParseError = SocketLineParseError | EndpointParseError | 'unknown-form';

/**
 * The result of parsing one line of netstat, ss or lsof output: a socket, or the reason why the
 * line is unreadable.
 */
export type ParsedSocketRow =
  | {
      readonly kind: 'socket';
      readonly socket: Socket;
      /**
       * True if the tool printed a host or service name, such as `localhost:http-alt`, instead of
       * numbers.
       */
      readonly named: boolean;
      /** True if the tool may have truncated an address. */
      readonly truncated: boolean;
    }
  | { readonly kind: 'unread'; readonly reason: RowParseError };

/**
 * The columns that netstat, ss or lsof printed for one socket. A column is undefined if the tool
 * does not print it.
 */
interface PrintedRow {
  readonly tool: SocketToolName;
  readonly local: string;
  /** The remote `ADDRESS:PORT`. It is undefined if the tool omits it for a listening socket. */
  readonly remote: string | undefined;
  /**
   * The TCP state as printed, such as `ESTAB`. A command such as `ss state established` omits this
   * column, and `impliedState` then holds the state from the command line.
   */
  readonly state: string | undefined;
  readonly impliedState: TcpState | null;
  readonly rxQueue: string | undefined;
  readonly txQueue: string | undefined;
  readonly timer: TcpTimerState | null;
  readonly owner: Owner;
}

/** The largest valid Recv-Q or Send-Q value. The kernel stores queue lengths as 32-bit integers. */
const MAX_QUEUE = 0xffff_ffff;

const NO_TIMER: TcpTimerState = { timer: 'none', retransmits: 0, unansweredProbes: 0 };

/**
 * Converts the columns of one line of netstat, ss or lsof output to a socket, or returns the reason
 * why they cannot be parsed.
 */
export function parseSocketFromColumns(printed: PrintedRow): ParsedSocketRow {
  const local = parseEndpoint(printed.local, printed.tool);
  const remote = parseEndpoint(printed.remote ?? '*:*', printed.tool);
  if (typeof local === 'string' || typeof remote === 'string') {
    const reasons = (['bad-address', 'cut-port'] as const).filter(
      (reason) => local === reason || remote === reason,
    );
    return createSocketParseFailure(reasons[0] ?? 'name');
  }
  const state = inferState(printed, remote.endpoint);
  if (state === null) return createSocketParseFailure('bad-state');
  const rxQueueBytes = Number(printed.rxQueue ?? 0);
  const txQueueBytes = state === 'listen' ? 0 : Number(printed.txQueue ?? 0);
  if (!(rxQueueBytes <= MAX_QUEUE && txQueueBytes <= MAX_QUEUE))
    return createSocketParseFailure('bad-number');
  const { timer, retransmits, unansweredProbes } = printed.timer ?? NO_TIMER;
  return {
    kind: 'socket',
    socket: {
      local: local.endpoint,
      remote: remote.endpoint,
      state,
      rxQueueBytes,
      txQueueBytes,
      timer,
      retransmits,
      unansweredProbes,
      owner: printed.owner,
      accepted: true,
    },
    named: local.named || remote.named,
    truncated: local.truncated || remote.truncated,
  };
}

/**
 * Returns a socket's TCP state, or `null` if the state is unknown. A socket without a remote port
 * counts as a listener, even if the state column is in an unsupported language.
 */
function inferState({ state, impliedState }: PrintedRow, remote: Endpoint): TcpState | null {
  if (state === undefined) return remote.port === 0 ? 'listen' : impliedState;
  const known = parseTcpStateName(state);
  const isWord = /^\p{L}{4}/u.test(state) && state !== 'UNKNOWN';
  return known === null && remote.port === 0 && isWord ? 'listen' : known;
}

export function createSocketParseFailure(reason: RowParseError): ParsedSocketRow {
  return { kind: 'unread', reason };
}

/**
 * TCP state names from net-tools (`statistics.c`, `tcp_state[]`) and its translations (`po/`),
 * iproute2 (`ss.c`, `sstate_name[]`), BSD and macOS (`tcp_fsm.h`), lsof, and localized versions of
 * Windows.
 */
const STATE_NAMES: Readonly<Record<TcpState, string>> = {
  established:
    'ESTABLISHED ESTAB ESTABLECIDO ESTABLECIDA ESTABELECIDA ESTABELECIDO VERBUNDEN HERGESTELLT SPOJENO ETABLERAD ESTABLERT CONNECTE CONNECTÉ STABILITO USTANOWIONO NAVÁZÁNO УСТАНОВЛЕНО',
  syn_sent: 'SYN_SENT SYN-SENT SYNSENT SYN_GESENDET SYN_ENVIADO ENVIADO_SYN',
  syn_recv: 'SYN_RECV SYN-RECV SYN_RCVD SYN_RECEIVED SYNRECV SYN_EMPFANGEN SYN_RECEBIDO',
  fin_wait1: 'FIN_WAIT1 FIN-WAIT-1 FIN_WAIT_1 FINWAIT1 ESPERA_FIN1 FIN_WARTEN_1',
  fin_wait2: 'FIN_WAIT2 FIN-WAIT-2 FIN_WAIT_2 FINWAIT2 ESPERA_FIN2 FIN_WARTEN_2',
  time_wait: 'TIME_WAIT TIME-WAIT TIMEWAIT TIEMPO_ESPERA TEMPS WARTEND',
  close: 'CLOSE CLOSED CERRADO FECHAR ZAVŘEN STÄNG TANCA',
  close_wait: 'CLOSE_WAIT CLOSE-WAIT CLOSEWAIT ESPERANDO_FECHAR STÄNG_VÄNTA SCHLIESSEN_WARTEN',
  last_ack: 'LAST_ACK LAST-ACK LASTACK ÚLTIMO_ACK LETZTES_ACK',
  listen:
    'LISTEN LISTENING ESCUCHAR ESCUCHANDO OUÇA ESCOLTA ABHÖREN NASLOUCHÁ LYSSNAR NASŁUCHIWANIE',
  closing: 'CLOSING FECHANDO ZAVÍRÁ STÄNGER TANCAMENT',
};

const STATES: ReadonlyMap<string, TcpState> = new Map(
  TCP_STATES.flatMap((state) =>
    STATE_NAMES[state].split(' ').map((word) => [word, state] as const),
  ),
);

/** Parses a TCP state name in any supported language. Returns `null` for an unknown name. */
export function parseTcpStateName(word: string): TcpState | null {
  return STATES.get(word.toUpperCase()) ?? null;
}

/**
 * A socket's active TCP timer, and its counts of retransmissions and of unanswered keepalive or
 * zero-window probes.
 */
type TcpTimerState = Pick<Socket, 'timer' | 'retransmits' | 'unansweredProbes'>;

const TIMERS: ReadonlyMap<string, SocketTimer> = new Map<string, SocketTimer>([
  ['off', 'none'],
  ['on', 'retransmit'],
  ['keepalive', 'keepalive'],
  ['timewait', 'time-wait'],
  ['persist', 'window-probe'],
  ['probe', 'window-probe'],
]);

/**
 * Parses the timer of `ss -o` (`timer:(on,200ms,3)`) or `netstat -o` (`on (0.20/3/0)`), or returns
 * `null` if there is none. `ss` prints one retry count for the active timer. `netstat` prints
 * retransmissions and then probes.
 */
export function parseTcpTimer(text: string): TcpTimerState | null {
  const ss = /timer:\((\w{1,16}),[^,()]{1,24},(\d{1,5})\)/.exec(text);
  const match = ss ?? /(?:^|\s)(\w{1,16}) \([\d.,]{1,24}\/(\d{1,5})\/(\d{1,5})\)/.exec(text);
  if (match === null) return parseBackoff(text);
  const [, name = '', count = '', probes = count] = match;
  const timer = TIMERS.get(name);
  if (timer === undefined) return null;
  const isProbing = timer === 'keepalive' || timer === 'window-probe';
  return {
    timer,
    retransmits: timer === 'retransmit' ? Number(count) : 0,
    unansweredProbes: isProbing ? Number(probes) : 0,
  };
}

/**
 * Infers the retransmission timer from `ss -i` without `-o`. That output shows how often the
 * timeout was doubled (`backoff:7`) and how many retransmitted segments are unacknowledged
 * (`retrans:1/8`).
 */
function parseBackoff(text: string): TcpTimerState | null {
  const backoff = /\bbackoff:(\d{1,5})\b/.exec(text)?.[1];
  if (backoff === undefined || !/\bretrans:[1-9]\d{0,9}\//.test(text)) return null;
  return { timer: 'retransmit', retransmits: Number(backoff), unansweredProbes: 0 };
}

export const UNKNOWN_SOCKET_OWNER: Owner = { kind: 'unknown' };

/**
 * Parses a socket's owner from the last columns of netstat or ss output. The owner is a process
 * (option `-p`) or a uid (option `-e`). The process takes precedence, because filters such as `grep
 * java` match its name.
 *
 * `ss` omits the uid for root. A socket with inode 0 has no owner.
 */
export function parseSocketOwner(text: string): Owner {
  const inode = /\bino:(\d{1,12})/.exec(text)?.[1];
  const [, user, netstatInode] = /^\s*(\d{1,10})\s+(\d{1,12})(?!\S)/.exec(text) ?? [];
  if ((inode ?? netstatInode) === '0') return UNKNOWN_SOCKET_OWNER;
  // The `pid=` prefix is optional, because versions of `ss` before 2014 print `("java",1,2)`
  // instead of `("java",pid=1,fd=2)`.
  const [, name, pid] = /\(\("([^"]{1,64})",(?:pid=)?(\d{1,10})/.exec(text) ?? [];
  if (name !== undefined) return { kind: 'process', pid: Number(pid), program: name };
  const [, number, program] = /(?<!\S)(\d{1,10})\/(\S{1,64})/.exec(text) ?? [];
  if (program !== undefined) return { kind: 'process', pid: Number(number), program };
  if (inode !== undefined)
    return { kind: 'uid', uid: Number(/\buid:(\d{1,10})/.exec(text)?.[1] ?? 0) };
  return user === undefined ? UNKNOWN_SOCKET_OWNER : { kind: 'uid', uid: Number(user) };
}

/** Parses the owner from the COMMAND and PID columns of `lsof`, if they are present. */
export function parseLsofOwner(line: string): Owner {
  const [, program, pid] = /(?<!\S)(?!IPv)(\S{1,64})\s+(\d{1,10})\s/.exec(line.slice(0, 160)) ?? [];
  return program === undefined
    ? UNKNOWN_SOCKET_OWNER
    : { kind: 'process', pid: Number(pid), program };
}
