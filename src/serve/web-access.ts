import type { RequestHandler } from 'express';
import type { ServeCommandSettings } from '../agent/config/settings.ts';
import type { TlsMaterial, TlsServerFactory } from '../agent/http/tls.ts';
import { UsageError } from '../common/input/usage-error.ts';
import { type TextFileReader, watchFiles } from '../common/io/file-watcher.ts';
import type { TlsServerConfig, WebConfig } from '../common/model/web-config.ts';
import { getErrorMessage } from '../common/util/pure/errors.ts';

/**
 * How often the `--web-config` file and the certificates that it references are checked for
 * changes.
 */
const RELOAD_INTERVAL_MS = 2_000;

type AccessSettings = Pick<
  ServeCommandSettings,
  'webConfig' | 'ask' | 'peerClientConfig' | 'listenHealth'
>;

interface WebAccessCallbacks {
  /** Called if a changed configuration cannot be applied. */
  readonly onReloadError: (reason: string) => void;
  readonly onChange: () => void;
  /** Called if a password check fails with an internal error. */
  readonly onError: (error: unknown) => void;
}

/** TLS and authentication for the `--listen` port. */
interface ListenerSecurity {
  /** The factory that creates the HTTPS server, or `null` if the listener uses plain HTTP. */
  readonly maker: TlsServerFactory | null;
  /** The middleware that checks HTTP Basic credentials, or `null` if authentication is disabled. */
  readonly authenticate: RequestHandler | null;
  stop(): void;
}

const NO_SECURITY: ListenerSecurity = { maker: null, authenticate: null, stop() {} };

/** Loads the `--web-config` file and watches it for changes. Rejects if it is invalid. */
export async function loadListenerSecurity(
  command: AccessSettings,
  { onReloadError, onChange, onError }: WebAccessCallbacks,
): Promise<ListenerSecurity> {
  const { webConfig: path } = command;
  if (path === null) return NO_SECURITY;
  let maker: TlsServerFactory | null = null;
  const read = async (text: TextFileReader) => {
    const loaded = await loadWebConfig(path, text);
    rejectLockout(command, path, loaded.config);
    return loaded;
  };
  const change = ({ tls }: LoadedWebConfig): void => {
    if (tls !== null) maker?.renew(tls);
    onChange();
  };
  const file = await watchFiles(read, {
    async reload({ current, load }) {
      const next = await load();
      rejectTlsModeChange(path, current, next);
      rejectWeakerSettings(path, current.config, next.config);
      if (next.tls !== null) {
        const { validatePemTexts } = await import('../common/io/secret-files.ts');
        validatePemTexts(next.tls, `${path}: tls_server_config`);
      }
      return next;
    },
    change,
    error: (reason) =>
      onReloadError(`web configuration: ${reason}; the last valid configuration remains in use`),
  });
  const first = file.value();
  if (first.config.tls === null && first.config.users.size === 0) {
    throw new UsageError(
      `${path}: the web configuration enables neither TLS nor passwords, so it would protect nothing; add tls_server_config or basic_auth_users, or remove --web-config`,
    );
  }
  if (first.tls !== null)
    maker = (await import('../agent/http/tls.ts')).createTlsServerFactory(first.tls);
  const timer = setInterval(() => void file.poll(), RELOAD_INTERVAL_MS).unref();
  return {
    maker,
    authenticate: await createAuthenticator(() => file.value().config.users, onError),
    stop: () => clearInterval(timer),
  };
}

/**
 * Throws a UsageError if the TLS or password settings would keep the kubelet or the other members'
 * sidecars from reaching this sidecar.
 */
function rejectLockout(
  { ask, peerClientConfig, listenHealth }: AccessSettings,
  path: string,
  { tls, users }: WebConfig,
): void {
  const requires =
    tls?.clientAuth === 'RequireAnyClientCert' || tls?.clientAuth === 'RequireAndVerifyClientCert';
  if (requires && listenHealth === null) {
    throw new UsageError(
      `${path}: tls_server_config.client_auth_type ${tls.clientAuth} would lock out the kubelet, which has no certificate; add --listen-health=4889, and point the container's probes and hooks at that port`,
    );
  }
  if ((tls !== null || users.size > 0) && ask.includes('peers') && peerClientConfig === null) {
    throw new UsageError(
      `${path}: TLS or basic authentication is enabled, so --ask peers requires --peer-client-config to connect to the other members' sidecars`,
    );
  }
}

/**
 * Throws a UsageError if a reloaded configuration turns TLS on or off or changes
 * `client_auth_type`, because a running listener cannot apply these changes.
 */
function rejectTlsModeChange(path: string, { tls }: LoadedWebConfig, next: LoadedWebConfig): void {
  const describeMode = (one: LoadedWebConfig['tls']) => one?.config.clientAuth ?? 'plain HTTP';
  if (describeMode(tls) === describeMode(next.tls)) return;
  throw new UsageError(
    `${path}: the TLS mode changed from ${describeMode(tls)} to ${describeMode(next.tls)}, which requires a restart of the sidecar`,
  );
}

/**
 * Throws a UsageError if a reloaded configuration turns passwords off or allows an older TLS version,
 * because an empty or half-written file would have the same effect.
 */
function rejectWeakerSettings(path: string, current: WebConfig, next: WebConfig): void {
  const remedy = 'so the file may be half-written; restart the sidecar if the change is intended';
  if (current.users.size > 0 && next.users.size === 0)
    throw new UsageError(`${path}: basic_auth_users no longer lists any user, ${remedy}`);
  if (current.tls !== null && next.tls !== null && next.tls.minVersion < current.tls.minVersion)
    throw new UsageError(`${path}: tls_server_config.min_version is lower than before, ${remedy}`);
}

async function createAuthenticator(
  users: () => ReadonlyMap<string, string>,
  onError: (error: unknown) => void,
): Promise<RequestHandler> {
  const {
    createBasicAuth,
    createPasswordChecker,
    verifyPasswordInWorkerThread: verifyInThread,
  } = await import('../agent/http/auth/passwords.ts');
  const checks = createPasswordChecker({
    verify: verifyInThread,
    nowMs: () => performance.now(),
    pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms).unref()),
    onError,
  });
  return createBasicAuth(users, checks);
}

/** A web configuration together with the contents of the files that it references. */
interface LoadedWebConfig {
  readonly config: WebConfig;
  readonly tls: TlsMaterial | null;
}

/**
 * Reads the `--web-config` file and the TLS certificates and key that it references. Rejects if any
 * of these files is missing or invalid.
 */
async function loadWebConfig(path: string, read: TextFileReader): Promise<LoadedWebConfig> {
  const { readWebConfig } = await import('../agent/config/web-config.ts');
  const { readSecretConfigText } = await import('../common/io/secret-files.ts');
  const config = readWebConfig(path, await readSecretConfigText(path, read));
  return {
    config,
    tls: config.tls === null ? null : await readTlsMaterial(path, config.tls, read),
  };
}

async function readTlsMaterial(
  path: string,
  config: TlsServerConfig,
  read: TextFileReader,
): Promise<TlsMaterial> {
  const { cert, key, clientCa } = config;
  const { readSecretText } = await import('../common/io/secret-files.ts');
  const where = `${path}: tls_server_config`;
  const material: TlsMaterial = {
    config,
    cert: await readSecretText(cert, read, `${where}.cert_file`),
    key: await readSecretText(key, read, `${where}.key_file`),
    ca: clientCa === null ? null : await readSecretText(clientCa, read, `${where}.client_ca_file`),
  };
  const { validateTlsMaterial } = await import('../agent/http/tls.ts');
  try {
    validateTlsMaterial(material);
  } catch (error) {
    const reason = getErrorMessage(error);
    throw new UsageError(
      `${path}: the certificate, key or client CA in tls_server_config cannot be used: ${reason}; check that the files are in PEM format and that the key matches the certificate`,
    );
  }
  return material;
}
