import { run } from '../../../support/programs.ts';
import { installAmbientRules } from '../systems/ztunnel/ztunnel.ts';
import type { Pod } from './fabric.ts';
import { UIDS } from './processes.ts';

/**
 * How the proxy hands inbound connections to the application.
 * `passthrough`: from 127.0.0.6 to the address they were sent to, Istio since 1.10;
 * `loopback`: to 127.0.0.1, Istio before 1.10 and `inboundTrafficPolicy: LOCALHOST`.
 */
export type Delivery = 'passthrough' | 'loopback';

interface ProxyOptions {
  readonly delivery: Delivery;
  /** How long the proxy keeps a silent connection. */
  readonly idleTimeoutS: number;
}

/** HAProxy replaces Envoy in the tests that must not download anything. */
export interface HaproxyOptions extends ProxyOptions {
  readonly proxy: 'haproxy';
}

export interface EnvoyOptions extends ProxyOptions {
  readonly proxy: 'envoy';
  readonly mtls: 'disable' | 'strict';
}

/** Istio's ambient mode, with the lab's stand-in for ztunnel. */
interface AmbientOptions {
  readonly proxy: 'ztunnel';
}

export type MeshOptions = HaproxyOptions | EnvoyOptions | AmbientOptions;

/** Istio's defaults, including its idle timeout of one hour. */
export const HAPROXY: HaproxyOptions = {
  proxy: 'haproxy',
  delivery: 'passthrough',
  idleTimeoutS: 3600,
};
export const ENVOY: EnvoyOptions = { ...HAPROXY, proxy: 'envoy', mtls: 'strict' };
export const AMBIENT: AmbientOptions = { proxy: 'ztunnel' };

/** The port of the probe, which the lab's pods exclude from interception by their annotation. */
export const EXCLUDED_PORT = 4888;
/** The last two ports belong to the further sidecars that some tests start in one pod. */
const EXCLUDED_PORTS = [
  15008,
  15020,
  15021,
  15090,
  EXCLUDED_PORT,
  EXCLUDED_PORT + 1,
  EXCLUDED_PORT + 2,
] as const;

export async function installRedirectRules(pod: Pod, { proxy }: MeshOptions): Promise<void> {
  if (proxy === 'ztunnel') return installAmbientRules(pod);
  const command = ['netns', 'exec', pod.namespace, 'iptables-restore', '-w'];
  await run('ip', command, formatRedirectRules());
}

/** Returns the iptables rules of istio-init's REDIRECT mode (tools/istio-iptables/pkg/capture). */
export function formatRedirectRules(): string {
  const uid = String(UIDS.proxy);
  const rules = [
    '*nat',
    ':ISTIO_INBOUND - [0:0]',
    ':ISTIO_OUTPUT - [0:0]',
    ':ISTIO_REDIRECT - [0:0]',
    ':ISTIO_IN_REDIRECT - [0:0]',
    '-A ISTIO_REDIRECT -p tcp -j REDIRECT --to-ports 15001',
    '-A ISTIO_IN_REDIRECT -p tcp -j REDIRECT --to-ports 15006',
    '-A PREROUTING -p tcp -j ISTIO_INBOUND',
    ...EXCLUDED_PORTS.map((port) => `-A ISTIO_INBOUND -p tcp --dport ${port} -j RETURN`),
    '-A ISTIO_INBOUND -p tcp -j ISTIO_IN_REDIRECT',
    '-A OUTPUT -p tcp -j ISTIO_OUTPUT',
    '-A ISTIO_OUTPUT -s 127.0.0.6/32 -o lo -j RETURN',
    `-A ISTIO_OUTPUT ! -d 127.0.0.1/32 -o lo -m owner --uid-owner ${uid} -j ISTIO_IN_REDIRECT`,
    `-A ISTIO_OUTPUT -o lo -m owner ! --uid-owner ${uid} -j RETURN`,
    `-A ISTIO_OUTPUT -m owner --uid-owner ${uid} -j RETURN`,
    '-A ISTIO_OUTPUT -d 127.0.0.1/32 -j RETURN',
    '-A ISTIO_OUTPUT -j ISTIO_REDIRECT',
    'COMMIT',
  ];
  return `${rules.join('\n')}\n`;
}
