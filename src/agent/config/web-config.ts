import { isAbsolute, join } from 'node:path';
import { formatTypoSuggestion, UsageError } from '../../common/input/usage-error.ts';
import {
  CLIENT_AUTH_TYPES,
  type InlineOrFileSecret,
  type TlsServerConfig,
  type WebConfig,
} from '../../common/model/web-config.ts';
import { isRecord, parseSecretYamlFile, withPasteHint } from './config-file.ts';

/** Maps Go's names of TLS versions to those of Node.js. RFC 8996 deprecates the older versions. */
const VERSIONS = { TLS12: 'TLSv1.2', TLS13: 'TLSv1.3' } as const;
const VERSION_NAMES = ['TLS12', 'TLS13'] as const;

type Mapping = Readonly<Record<string, unknown>>;

/**
 * A parsed configuration file. Error messages give positions instead of the file's keys and values,
 * because a YAML mistake can turn a part of a password into either of them.
 */
interface ConfigSource {
  readonly file: string;
  readonly root: Mapping;
  locateKey(section: string, key: string): string;
}

const TLS_KEYS = [
  'cert',
  'cert_file',
  'key',
  'key_file',
  'client_ca',
  'client_ca_file',
  'client_auth_type',
  'min_version',
  'max_version',
];
/**
 * The Prometheus web configuration keys that quorum-probe does not support. Each value is the
 * explanation for the error message.
 */
const UNSUPPORTED = new Map([
  ['http_server_config', 'the sidecar serves only HTTP/1.1 and sets its own response headers'],
  ['rate_limit', 'the sidecar has built-in request limits'],
  ['client_allowed_sans', 'every certificate that client_ca_file issued is accepted'],
  ['cipher_suites', 'Node.js selects a secure cipher suite'],
  ['prefer_server_cipher_suites', 'Node.js selects a secure cipher suite'],
  ['curve_preferences', 'Node.js selects a secure curve'],
]);

/** Matches a bcrypt password hash such as `$2y$10$…`, and captures its cost factor. */
const BCRYPT = /^\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53}$/;
/**
 * The range of accepted bcrypt cost factors. The range is limited because checking a password takes
 * about 100 ms at cost 10, and each increment doubles that time.
 */
const MIN_BCRYPT_COST = 4;
const MAX_BCRYPT_COST = 14;

/**
 * Parses a file in the web configuration format of Prometheus exporters (exporter-toolkit,
 * docs/web-configuration.md). Throws a UsageError for unknown or unsupported settings.
 */
export function readWebConfig(file: string, text: string): WebConfig {
  return withPasteHint(text, () => parseWebConfig(parseSource(file, text)));
}

function parseWebConfig(source: ConfigSource): WebConfig {
  const known = ['tls_server_config', 'basic_auth_users'];
  const fields = createFieldReader(source.root, { source, at: '' }, known);
  const tls = fields.mapping('tls_server_config');
  const users = fields.mapping('basic_auth_users');
  return {
    tls: tls === null ? null : parseTlsServerConfig(source, tls),
    users: users === null ? new Map() : parseUsers(source, users),
  };
}

function parseTlsServerConfig(source: ConfigSource, mapping: Mapping): TlsServerConfig {
  const place = { source, at: 'tls_server_config' };
  const fields = createFieldReader(mapping, place, TLS_KEYS);
  const cert = fields.pem('cert') ?? fields.fail('cert_file', 'is missing');
  const key = fields.pem('key') ?? fields.fail('key_file', 'is missing');
  const clientAuth = fields.word('client_auth_type', CLIENT_AUTH_TYPES) ?? 'NoClientCert';
  const clientCa = fields.pem('client_ca');
  const verifies =
    clientAuth === 'VerifyClientCertIfGiven' || clientAuth === 'RequireAndVerifyClientCert';
  if (verifies && clientCa === null) {
    fields.fail('client_ca_file', `is missing; ${clientAuth} needs it to verify clients`);
  }
  if (!verifies && clientCa !== null) {
    fields.fail(
      'client_auth_type',
      `${clientAuth} does not verify client certificates; use RequireAndVerifyClientCert, or remove client_ca_file`,
    );
  }
  const minVersion = VERSIONS[fields.word('min_version', VERSION_NAMES) ?? 'TLS12'];
  const maxVersion = VERSIONS[fields.word('max_version', VERSION_NAMES) ?? 'TLS13'];
  if (minVersion > maxVersion) fields.fail('min_version', 'must not be higher than max_version');
  return { cert, key, clientAuth, clientCa, minVersion, maxVersion };
}

function parseUsers(source: ConfigSource, mapping: Mapping): ReadonlyMap<string, string> {
  const users = new Map<string, string>();
  for (const [name, hash] of Object.entries(mapping)) {
    const where = `${source.file}: basic_auth_users, ${source.locateKey('basic_auth_users', name)}`;
    if (name === '' || name.includes(':'))
      throw new UsageError(`${where}: a user name must not be empty or contain a colon`);
    const cost = typeof hash === 'string' ? BCRYPT.exec(hash)?.[1] : undefined;
    if (typeof hash !== 'string' || cost === undefined) {
      throw new UsageError(
        `${where}: the password is not a bcrypt hash; generate one with htpasswd -nBC 10 ''`,
      );
    }
    if (Number(cost) < MIN_BCRYPT_COST || Number(cost) > MAX_BCRYPT_COST) {
      throw new UsageError(
        `${where}: the password hash has the unsupported bcrypt cost ${Number(cost)}; use a cost from ${MIN_BCRYPT_COST} to ${MAX_BCRYPT_COST}, such as 10`,
      );
    }
    users.set(name, hash);
  }
  return users;
}

/**
 * Parses the keys `tls_config`, `basic_auth` and `authorization` of Prometheus' HTTP client
 * configuration. Throws a UsageError for any other key.
 */
export function readClientConfig(file: string, text: string) {
  return withPasteHint(text, () => parseClientConfig(parseSource(file, text)));
}

function parseClientConfig(source: ConfigSource) {
  const known = ['tls_config', 'basic_auth', 'authorization'];
  const fields = createFieldReader(source.root, { source, at: '' }, known);
  const [tls, auth] = [fields.mapping('tls_config'), fields.mapping('basic_auth')];
  const token = fields.mapping('authorization');
  if (auth !== null && token !== null)
    fields.fail('authorization', 'and basic_auth are both set; remove one');
  return {
    /** The client's TLS settings, or `null` to connect without TLS. */
    tls: tls === null ? null : parseClientTls(source, tls),
    basicAuth: auth === null ? null : parseBasicAuth(source, auth),
    token: token === null ? null : parseAuthorization(source, token),
  };
}

/**
 * Whether an option contains a client configuration as JSON instead of a path. A configuration with a
 * password, token or private key does not qualify, because arguments and pod specs are not secret.
 */
export function isInlineClientConfig(value: string): boolean {
  if (!value.startsWith('{"')) return false;
  try {
    const { tls, basicAuth, token } = readClientConfig('', value);
    return [tls?.key, basicAuth?.password, token?.credentials].every(
      (one) => one?.kind !== 'inline',
    );
  } catch {
    return false;
  }
}

function parseClientTls(source: ConfigSource, mapping: Mapping) {
  const fields = createFieldReader(mapping, { source, at: 'tls_config' }, [
    'ca',
    'ca_file',
    'cert',
    'cert_file',
    'key',
    'key_file',
    'server_name',
    'server_cert_file',
    'insecure_skip_verify',
  ]);
  const [cert, key] = [fields.pem('cert'), fields.pem('key')];
  if (cert !== null && key === null) fields.fail('key_file', 'is missing');
  if (cert === null && key !== null) fields.fail('cert_file', 'is missing');
  return {
    cert,
    key,
    /**
     * The CA certificates to trust, or `null` to use the default certificate authorities of
     * Node.js.
     */
    ca: fields.pem('ca'),
    /** The name that the server's certificate must have. `null` means the member's host name. */
    serverName: fields.text('server_name'),
    /** A copy of the server's certificate, which provides the name if `serverName` is null. */
    serverCert: fields.pem('server_cert'),
    isUnverified: fields.flag('insecure_skip_verify'),
  };
}

function parseBasicAuth(source: ConfigSource, mapping: Mapping) {
  const known = ['username', 'username_file', 'password', 'password_file'];
  const fields = createFieldReader(mapping, { source, at: 'basic_auth' }, known);
  return {
    username: fields.pem('username') ?? fields.fail('username', 'is missing'),
    password: fields.pem('password') ?? fields.fail('password_file', 'is missing'),
  };
}

function parseAuthorization(source: ConfigSource, mapping: Mapping) {
  const known = ['type', 'credentials', 'credentials_file'];
  const fields = createFieldReader(mapping, { source, at: 'authorization' }, known);
  return {
    type: fields.text('type') ?? 'Bearer',
    credentials: fields.pem('credentials') ?? fields.fail('credentials_file', 'is missing'),
  };
}

function parseSource(file: string, text: string): ConfigSource {
  const { value, locateKey } = parseSecretYamlFile(file, text);
  const root = value ?? {};
  if (isRecord(root)) return { file, root, locateKey };
  throw new UsageError(
    `${file}: the file is not a mapping; use YAML with top-level keys, as in a Prometheus configuration`,
  );
}

/**
 * Returns functions that read and validate the fields of a YAML mapping. `at` is the mapping's key
 * for error messages, or empty at the top level. Throws a UsageError for an unknown or unsupported
 * key.
 */
function createFieldReader(
  mapping: Mapping,
  { source, at }: { readonly source: ConfigSource; readonly at: string },
  known: readonly string[],
) {
  const { file, locateKey } = source;
  const qualifyKey = (key: string): string => (at === '' ? key : `${at}.${key}`);
  const fail = (key: string, problem: string): never => {
    throw new UsageError(`${file}: ${qualifyKey(key)} ${problem}`);
  };
  for (const name of Object.keys(mapping)) {
    const why = UNSUPPORTED.get(name);
    if (why !== undefined) fail(name, `is not supported: ${why}; remove it`);
    if (!known.includes(name)) {
      const remedy = formatTypoSuggestion(name, known, `valid keys are ${known.join(', ')}`);
      throw new UsageError(`${file}: unknown key at ${locateKey(at, name)}; ${remedy}`);
    }
  }

  function text(key: string): string | null {
    const value = mapping[key] ?? null;
    if (value === null) return null;
    if (typeof value === 'number' || typeof value === 'boolean') {
      return fail(key, `must be a string, but YAML reads the value as a ${typeof value}; quote it`);
    }
    return typeof value === 'string' && value !== '' ? value : fail(key, 'must be a string');
  }

  return {
    text,
    fail,
    flag(key: string): boolean {
      const value = mapping[key] ?? false;
      return typeof value === 'boolean' ? value : fail(key, 'must be true or false');
    },
    /** Returns one of the allowed values, or `null` if the key is absent. */
    word<Word extends string>(key: string, words: readonly Word[]): Word | null {
      const given = text(key);
      if (given === null) return null;
      const found = words.find((word) => word === given);
      return found ?? fail(key, `has an unknown value; valid values are ${words.join(', ')}`);
    },
    mapping(key: string): Mapping | null {
      const value = mapping[key] ?? null;
      return value === null || isRecord(value) ? value : fail(key, 'must be a mapping');
    },
    /**
     * Reads a value that is given either inline as `KEY` or as a path in `KEY_file`. A relative
     * path starts at the configuration file's folder.
     */
    pem(inline: string): InlineOrFileSecret | null {
      const [given, path] = [text(inline), text(`${inline}_file`)];
      if (given !== null && path !== null) {
        return fail(inline, `and ${qualifyKey(`${inline}_file`)} are both given; remove one`);
      }
      if (given !== null) return { kind: 'inline', text: given };
      if (path === null) return null;
      return { kind: 'file', path: isAbsolute(path) ? path : join(file, '..', path) };
    },
  };
}
