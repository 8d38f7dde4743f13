import {
  type Endpoint,
  type Owner,
  type Socket,
  type SocketTimer,
  TCP_STATES,
  type TcpState,
} from '../../../model/socket.ts';
import type { MalformedRow } from '../../../sockets/proc-row.ts';
import { readEnd, type UnreadEnd } from './endpoint.ts';
import type { Tool } from './formats.ts';

/** Why a row was not read: as in the kernel's table, or for one of its ends, or its form. */
export type UnreadReason = MalformedRow | UnreadEnd | 'unknown-form';

/** What one row of a listing says. */
export type ListingRow =
  | {
      readonly kind: 'socket';
      readonly socket: Socket;
      /** A name stood for a port or for the loopback address. */
      readonly named: boolean;
      /** An address may have been cut short by the tool. */
      readonly cut: boolean;
    }
  | { readonly kind: 'unread'; readonly reason: UnreadReason };

/** A row's columns as its tool prints them, as far as it does. */
interface PrintedRow {
  readonly tool: Tool;
  readonly local: string;
  /** Absent where the tool prints no remote end: that of a listener. */
  readonly remote: string | undefined;
  /** The word for the state; absent where the listing holds one state only, which may be known. */
  readonly state: string | undefined;
  readonly impliedState: TcpState | null;
  readonly rxQueue: string | undefined;
  readonly txQueue: string | undefined;
  readonly timer: TimerReading | null;
  readonly owner: Owner;
}

/** The kernel's queues are 32-bit words. */
const MAX_QUEUE = 0xffff_ffff;

const NO_TIMER: TimerReading = { timer: 'none', retransmits: 0, unansweredProbes: 0 };

/** A row's socket, or why it cannot be read. */
export function rowOf(printed: PrintedRow): ListingRow {
  const local = readEnd(printed.local, printed.tool);
  const remote = readEnd(printed.remote ?? '*:*', printed.tool);
  if (typeof local === 'string' || typeof remote === 'string') {
    const reasons = (['bad-address', 'cut-port'] as const).filter(
      (reason) => local === reason || remote === reason,
    );
    return unread(reasons[0] ?? 'name');
  }
  const state = stateOf(printed, remote.endpoint);
  if (state === null) return unread('bad-state');
  const rxQueueBytes = Number(printed.rxQueue ?? 0);
  const txQueueBytes = state === 'listen' ? 0 : Number(printed.txQueue ?? 0);
  if (!(rxQueueBytes <= MAX_QUEUE && txQueueBytes <= MAX_QUEUE)) return unread('bad-number');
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
    cut: local.cut || remote.cut,
  };
}

/** Whatever the language: only a listener has no remote port. Windows prints it as 0. */
function stateOf({ state, impliedState }: PrintedRow, remote: Endpoint): TcpState | null {
  if (state === undefined) return remote.port === 0 ? 'listen' : impliedState;
  const known = stateOfWord(state);
  const isWord = /^\p{L}{4}/u.test(state) && state !== 'UNKNOWN';
  return known === null && remote.port === 0 && isWord ? 'listen' : known;
}

export function unread(reason: UnreadReason): ListingRow {
  return { kind: 'unread', reason };
}

/**
 * The words for states: net-tools (`statistics.c`, `tcp_state[]`) and its translations (`po/`), iproute2
 * (`ss.c`, `sstate_name[]`), BSD and macOS (`tcp_fsm.h`), lsof, and Windows, whose words are translated too.
 */
const WORDS: Readonly<Record<TcpState, string>> = {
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
  TCP_STATES.flatMap((state) => WORDS[state].split(' ').map((word) => [word, state] as const)),
);

/** The state that a tool's word names, in any language known here; `null` for another word. */
export function stateOfWord(word: string): TcpState | null {
  return STATES.get(word.toUpperCase()) ?? null;
}

/** A socket's timer and what it has sent again without an answer. */
export type TimerReading = Pick<Socket, 'timer' | 'retransmits' | 'unansweredProbes'>;

const TIMERS: ReadonlyMap<string, SocketTimer> = new Map<string, SocketTimer>([
  ['off', 'none'],
  ['on', 'retransmit'],
  ['keepalive', 'keepalive'],
  ['timewait', 'time-wait'],
  ['persist', 'window-probe'],
  ['probe', 'window-probe'],
]);

/**
 * The timer of `ss -o`, `timer:(on,200ms,3)`, or of `netstat -o`, `on (0.20/3/0)`; `null` where none is printed.
 * `ss` prints one count, of whatever the timer sends again; `netstat` prints retransmits, then probes.
 */
export function printedTimer(text: string): TimerReading | null {
  const ss = /timer:\((\w{1,16}),[^,()]{1,24},(\d{1,5})\)/.exec(text);
  const match = ss ?? /(?:^|\s)(\w{1,16}) \([\d.,]{1,24}\/(\d{1,5})\/(\d{1,5})\)/.exec(text);
  if (match === null) return backedOff(text);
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
 * `ss -i` without `-o` prints no timer, but how often its time-out was doubled, `backoff:7`, and with it how many
 * segments are sent again and not acknowledged, `retrans:1/8`.
 */
function backedOff(text: string): TimerReading | null {
  const backoff = /\bbackoff:(\d{1,5})\b/.exec(text)?.[1];
  if (backoff === undefined || !/\bretrans:[1-9]\d{0,9}\//.test(text)) return null;
  return { timer: 'retransmit', retransmits: Number(backoff), unansweredProbes: 0 };
}

export const NO_OWNER: Owner = { kind: 'unknown' };

/**
 * The owner that the columns after the addresses name: with `-p` a process, by which people filter; else `ss -e` a uid, but
 * none for root, and an inode, `netstat -e` both by their numbers. Inode 0 is a row that nobody holds.
 */
export function ownerIn(text: string): Owner {
  const inode = /\bino:(\d{1,12})/.exec(text)?.[1];
  const [, user, held] = /^\s*(\d{1,10})\s+(\d{1,12})(?!\S)/.exec(text) ?? [];
  if ((inode ?? held) === '0') return NO_OWNER;
  // Before 2014 `ss` printed ("java",1,2).
  const [, name, pid] = /\(\("([^"]{1,64})",(?:pid=)?(\d{1,10})/.exec(text) ?? [];
  if (name !== undefined) return { kind: 'process', pid: Number(pid), program: name };
  const [, number, program] = /(?<!\S)(\d{1,10})\/(\S{1,64})/.exec(text) ?? [];
  if (program !== undefined) return { kind: 'process', pid: Number(number), program };
  if (inode !== undefined)
    return { kind: 'uid', uid: Number(/\buid:(\d{1,10})/.exec(text)?.[1] ?? 0) };
  return user === undefined ? NO_OWNER : { kind: 'uid', uid: Number(user) };
}

/** The owner that `lsof` names in its first columns, COMMAND and PID, unless they were cut off. */
export function lsofOwner(line: string): Owner {
  const [, program, pid] = /(?<!\S)(?!IPv)(\S{1,64})\s+(\d{1,10})\s/.exec(line.slice(0, 160)) ?? [];
  return program === undefined ? NO_OWNER : { kind: 'process', pid: Number(pid), program };
}
