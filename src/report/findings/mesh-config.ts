import type { EnvoyPort } from '../../model/evidence.ts';
import type { FindingCode } from '../../model/findings.ts';
import { listPeerPorts } from '../../model/profile.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { formatNames, formatSentence } from '../format.ts';
import type { Explanation, FindingDraft } from './finding.ts';
import { howLoopedBy, isListenedOn, pastTheProxy, proxyAdmin } from './loopback-delivery.ts';
import {
  adviseAddingSidecar,
  adviseExcludingPorts,
  adviseFasterElections,
} from './mesh-remedies.ts';

/** A setting of the mesh that harms the members' next connections, as this member's own proxy shows it. */
interface Mistake {
  readonly isMade: (port: EnvoyPort, number: number, evaluation: Evaluation) => boolean;
  /** Its finding while there is a quorum, and without one; `null` where another finding tells it then. */
  readonly codes: readonly [FindingCode, FindingCode | null];
  /** What it does; `ports` is such as `ports 2888 and 3888`. */
  readonly does: (ports: string) => string;
  /** What comes of it while there is a quorum. */
  readonly ends: string;
  /** What the proxy's admin shows. */
  readonly shown: string;
  readonly why: (port: EnvoyPort, ports: readonly number[], evaluation: Evaluation) => Explanation;
}

/**
 * A proxy closes the connections of a listener that was changed after its drain time (Istio's `drain_time`, 45 s). A
 * change of clusters alone closes none. `test/fixtures/istio` has each of these from a real Istio, before and after the outage.
 */
const WITH_THE_LISTENER =
  'Within a minute of that change the proxies close the old connections, and the quorum is lost';
const WITH_THE_NEXT = 'The old connections go on, but the next election or restart finds no quorum';

const MISTAKES: readonly Mistake[] = [
  {
    isMade: isDeliveredToNobody,
    codes: ['quorum-at-risk', null],
    does: (ports) =>
      `the mesh proxy delivers new connections to ${ports} to 127.0.0.1, where nothing listens`,
    ends: WITH_THE_LISTENER,
    shown: 'inbound clusters are STATIC, 127.0.0.1',
    why: (_, __, evaluation) => howLoopedBy(evaluation),
  },
  {
    isMade: ({ protocol }) => protocol === 'http',
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    does: (ports) => `the mesh takes ${ports} for HTTP, and answers the members with an error`,
    ends: WITH_THE_LISTENER,
    shown: 'inbound chains hold an http_connection_manager in place of a tcp_proxy',
    why: (_, ports) => ({
      cause:
        'The name or the appProtocol of these Service ports says HTTP (http-…, http2-…, grpc-…), and Istio goes by it.',
      remedy: `Name ports ${ports.join(', ')} tcp-… in the headless Service, and in every other Service of these pods that has them, without an appProtocol of HTTP.`,
    }),
  },
  {
    isMade: ({ sending, mtls }) =>
      (sending.kind === 'plain' || sending.kind === 'past') && mtls === 'strict',
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    does: (ports) =>
      `the members send each other plain text on ${ports}, and their proxies accept only mutual TLS`,
    ends: WITH_THE_NEXT,
    shown: 'inbound chains demand mutual TLS, and what goes out to the same port has none',
    why: whyPlain,
  },
  {
    isMade: ({ sending, mtls, sidecar }) =>
      sending.kind === 'tls' &&
      (mtls === 'not-captured' || (mtls === 'disable' && sidecar === null)),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    does: (ports) =>
      `the members' proxies send mutual TLS on ${ports}, where the others expect plain text`,
    ends: WITH_THE_NEXT,
    shown: 'the outbound cluster has mutual TLS, and nothing ends it inbound',
    why: ({ mtls }, ports) =>
      mtls === 'disable'
        ? {
            cause:
              'A PeerAuthentication turns mutual TLS off for these ports, and a DestinationRule demands it.',
            remedy:
              'Give the DestinationRule and the PeerAuthentication of these pods the same mode.',
          }
        : {
            cause: 'The pods exclude these ports from redirection inbound, but not outbound.',
            remedy: formatSentence(adviseExcludingPorts(ports)),
          },
  },
  {
    // The members' proxies have no listener for such a port either, and pass it on in plain text.
    isMade: isInNoService,
    codes: ['quorum-at-risk', 'port-in-no-service'],
    does: (ports) =>
      `no Service has the peer ${ports}, so that the other members send plain text there, but this pod's proxy accepts only mutual TLS`,
    ends: WITH_THE_NEXT,
    shown: 'there is no inbound cluster, and the catch-all is STRICT',
    why: (_, ports) => ({
      cause:
        "The headless Service does not list these ports, or lists them under other numbers than the server's, so that the other members' proxies have no listener for them.",
      remedy: `Add ports ${ports.join(', ')} to the headless Service, with targetPort equal to port. Or ${adviseExcludingPorts(ports)}.`,
    }),
  },
  {
    // Without a mesh a follower that dials its new leader too early is refused, and tries again at once.
    isMade: isOpenedTooLate,
    codes: ['slow-elections', 'slow-elections'],
    does: (ports) =>
      `the mesh proxy takes connections to ${ports} before the new leader listens there, and closes them again`,
    ends: 'An election takes 20 to 60 s instead of one, since the leader waits for its followers in vain',
    shown: 'no backoff_options in the inbound tcp_proxy',
    why: (_, ports, evaluation) => ({
      cause:
        'The follower takes the connection for its leader, and looks for another one when the proxy closes it.',
      remedy: adviseFasterElections(ports, proxyAdmin(evaluation)?.istioVersion ?? null),
    }),
  },
];

/** The mistakes of the mesh's configuration: faults without a quorum, and a risk while there still is one. */
export function meshMistakes(evaluation: Evaluation): FindingDraft[] {
  const admin = proxyAdmin(evaluation);
  const { inQuorum } = evaluation.quorumStatus;
  if (admin === null || inQuorum.kind === 'unknown') return [];
  const isIn = inQuorum.kind === 'in';
  return MISTAKES.flatMap((mistake): FindingDraft[] => {
    const made = listPeerPorts(evaluation.settings.profile).flatMap((number) => {
      const port = admin.ports.get(number);
      return port !== undefined && mistake.isMade(port, number, evaluation)
        ? [{ number, port }]
        : [];
    });
    const [first] = made;
    const code = mistake.codes[isIn ? 0 : 1];
    if (first === undefined || code === null) return [];
    const numbers = made.map(({ number }) => number);
    const ports = `port${numbers.length === 1 ? '' : 's'} ${numbers.join(' and ')}`;
    const does = mistake.does(ports);
    return [
      {
        code,
        certainty: code === 'port-in-no-service' ? 'suspected' : 'confirmed',
        summary: summaryOf(code, does, mistake.ends),
        evidence: [`the proxy's admin interface, ${ports}: ${mistake.shown}`],
        ...mistake.why(first.port, numbers, evaluation),
      },
    ];
  });
}

function summaryOf(code: FindingCode, does: string, ends: string): string {
  if (code === 'slow-elections') return `${ends}: ${does}.`;
  return code === 'quorum-at-risk'
    ? `The quorum stands only on old connections: ${does}. ${ends}.`
    : `Members cannot connect: ${does}.`;
}

/** Whether the server listens on this port, and not where the proxy delivers to. */
function isDeliveredToNobody(
  { delivery }: EnvoyPort,
  number: number,
  evaluation: Evaluation,
): boolean {
  const listener = evaluation.sockets.listeners.find(({ port }) => port === number);
  return (
    delivery.kind === 'loopback' &&
    listener?.reach === 'pod' &&
    !isListenedOn(evaluation, delivery.port) &&
    pastTheProxy(evaluation, [number]).length === 0
  );
}

/** A Sidecar with an ingress leaves ports to the catch-all too, which Services may name all the same. */
function isInNoService(
  { delivery, mtls }: EnvoyPort,
  number: number,
  evaluation: Evaluation,
): boolean {
  return (
    delivery.kind === 'catch-all' &&
    mtls === 'strict' &&
    [...(proxyAdmin(evaluation)?.ports.values() ?? [])].every(({ sidecar }) => sidecar === null) &&
    !evaluation.sockets.links.some(({ port, state }) => port === number && state === 'up')
  );
}

/** Whether only a leader opens this port, and the proxies neither try again until then nor leave it alone. */
function isOpenedTooLate(
  { triesAgain, mtls, sending }: EnvoyPort,
  number: number,
  { settings: { profile } }: Evaluation,
): boolean {
  return (
    profile.ports.some(({ listens, ports }) => listens === 'leader' && ports.includes(number)) &&
    triesAgain === false &&
    mtls !== 'not-captured' &&
    sending.kind !== 'past'
  );
}

const LEFT_OUT =
  'Istio then leaves mutual TLS out for all members of the headless Service, and STRICT refuses plain text.';

/** Why members send plain text to proxies that want mutual TLS. */
function whyPlain(
  { sending }: EnvoyPort,
  ports: readonly number[],
  { observation }: Evaluation,
): Explanation {
  const { kind, rule } = sending;
  // Members whose own probes say that there is no mesh in their pods.
  const bare = [...(observation.asked.peers?.answer.answers ?? [])].flatMap(([name, answer]) =>
    answer.kind === 'answered' && answer.report.mesh === 'none' ? [name] : [],
  );
  if (kind === 'past') {
    return {
      cause: 'The pods exclude these ports from redirection outbound, but not inbound.',
      remedy: formatSentence(adviseExcludingPorts(ports)),
    };
  }
  if (bare.length > 0) {
    return {
      cause: `No sidecar in ${formatNames(bare)}. ${LEFT_OUT}`,
      remedy: adviseAddingSidecar(`the pod without a sidecar (${formatNames(bare)})`),
    };
  }
  if (rule === null) {
    return {
      cause: `A member has no sidecar: its pod was made before the injection, or is left out of it. ${LEFT_OUT}`,
      remedy: adviseAddingSidecar(
        'the pod without a sidecar (kubectl get pods shows it with one container less)',
      ),
    };
  }
  const name = `DestinationRule ${rule.name} in namespace ${rule.namespace}`;
  return {
    cause: `${name} applies to the members' Service and does not ask for the mesh's mutual TLS.`,
    remedy: `Set trafficPolicy.tls.mode: ISTIO_MUTUAL in ${name}, or delete its tls settings for these ports.`,
  };
}
