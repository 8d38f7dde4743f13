import type { EnvoyOptions } from '../../harness/mesh.ts';
import { PORTS } from '../zookeeper/zookeeper.ts';

/** Paths of the files that replace the secrets from the pilot agent's SDS. */
export interface Identity {
  /** The secret `default`, which has the certificate and its key. */
  readonly certificate: string;
  /** The secret `ROOTCA`. */
  readonly root: string;
}

/** Clients are outside the mesh, so their port stays plaintext, as with `portLevelMtls`. */
export function isMutual(port: number, mtls: EnvoyOptions['mtls']): boolean {
  return mtls === 'strict' && port !== PORTS.client;
}

export function buildServerTls(identity: Identity): object {
  return buildTransportSocket({
    '@type': `${TLS}DownstreamTlsContext`,
    require_client_certificate: true,
    common_tls_context: buildTlsContext(identity),
  });
}

export function buildClientTls(identity: Identity): object {
  return buildTransportSocket({
    '@type': `${TLS}UpstreamTlsContext`,
    common_tls_context: buildTlsContext(identity),
  });
}

/** Builds the secrets in the format that `path_config_source` reads. */
export function buildSecrets(files: {
  readonly certificate: string;
  readonly key: string;
  readonly root: string;
}): { readonly certificate: unknown; readonly root: unknown } {
  const type = { '@type': `${TLS}Secret` };
  const certificate = {
    certificate_chain: { filename: files.certificate },
    private_key: { filename: files.key },
  };
  const trusted = { trusted_ca: { filename: files.root } };
  return {
    certificate: { resources: [{ ...type, name: 'default', tls_certificate: certificate }] },
    root: { resources: [{ ...type, name: 'ROOTCA', validation_context: trusted }] },
  };
}

const TLS = 'type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.';

function buildTransportSocket(context: object): object {
  return {
    transport_socket: { name: 'envoy.transport_sockets.tls', typed_config: context },
  };
}

function buildTlsContext({ certificate, root }: Identity): object {
  return {
    alpn_protocols: ['istio-peer-exchange', 'istio'],
    tls_certificate_sds_secret_configs: [buildSecretConfig('default', certificate)],
    validation_context_sds_secret_config: buildSecretConfig('ROOTCA', root),
  };
}

function buildSecretConfig(name: string, path: string): object {
  return { name, sds_config: { resource_api_version: 'V3', path_config_source: { path } } };
}
