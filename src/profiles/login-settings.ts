/**
 * The settings in which a server's container names its login and certificates. Each pattern matches
 * the normalized key of a setting.
 */
export interface LoginSettings {
  /** The settings with the password, by precedence. A key that ends in `.file` names a file. */
  readonly passwords?: readonly RegExp[];
  readonly username?: RegExp;
  readonly defaultUsername?: string;
  readonly ca?: RegExp;
  readonly certificate?: RegExp;
  readonly privateKey?: RegExp;
  /** The folder against which the system's image resolves a relative path. */
  readonly configFolder?: string;
  /** The setting that makes a TLS listener require a client certificate. */
  readonly clientAuth?: { readonly key: RegExp; readonly isDefault: boolean };
}

const REDIS: LoginSettings = {
  passwords: [
    /(?:^|\.)requirepass$/,
    /^(?:redis|valkey)\.sentinel\.password(?:\.file)?$/,
    /^(?:redis|valkey)\.password(?:\.file)?$/,
    /^rediscli\.auth$/,
  ],
  defaultUsername: 'default',
  ca: /(?:^|\.)tls\.ca\.(?:cert\.)?file$/,
  certificate: /(?:^|\.)tls\.cert\.file$/,
  privateKey: /(?:^|\.)tls\.key\.file$/,
  clientAuth: { key: /(?:^|\.)tls\.auth\.clients$/, isDefault: true },
};

const ETCD_CA = /^(?:etcd\.|client\.transport\.security\.)?trusted\.ca\.file$/;

/** The login settings of each system's own images and of Bitnami's, keyed by profile name. */
export const LOGIN_SETTINGS: Readonly<Record<string, LoginSettings>> = {
  cassandra: {
    passwords: [/^cassandra\.password(?:\.file)?$/],
    username: /^cassandra\.user(?:name)?(?:\.file)?$/,
    defaultUsername: 'cassandra',
  },
  etcd: {
    passwords: [/^etcd\.root\.password(?:\.file)?$/],
    defaultUsername: 'root',
    ca: /^etcdctl\.cacert$/,
    certificate: /^(?:etcd\.|client\.transport\.security\.)?cert\.file$/,
    privateKey: /(?:^|\.)key\.file$/,
    // A trusted CA makes etcd require client certificates even without client-cert-auth (`TLSInfo.ServerConfig`).
    clientAuth: { key: ETCD_CA, isDefault: false },
  },
  elasticsearch: {
    passwords: [/^elastic(?:search)?\.password(?:\.file)?$/],
    defaultUsername: 'elastic',
    ca: /^xpack\.security\.http\.ssl\.certificate\.authorities$/,
    certificate: /^xpack\.security\.http\.ssl\.certificate$/,
    privateKey: /\.ssl\.key$/,
    configFolder: '/usr/share/elasticsearch/config',
    clientAuth: { key: /^xpack\.security\.http\.ssl\.client\.authentication$/, isDefault: false },
  },
  opensearch: {
    passwords: [/^opensearch\.(?:initial\.admin\.)?password(?:\.file)?$/],
    defaultUsername: 'admin',
    ca: /^plugins\.security\.ssl\.http\.pemtrustedcas\.filepath$/,
    certificate: /^plugins\.security\.ssl\.http\.pemcert\.filepath$/,
    privateKey: /\.pemkey\.filepath$/,
    configFolder: '/usr/share/opensearch/config',
    clientAuth: { key: /^plugins\.security\.ssl\.http\.clientauth\.mode$/, isDefault: false },
  },
  vault: {
    ca: /^vault\.cacert$/,
    certificate: /(?:^|\.)tls\.cert\.file$/,
    privateKey: /(?:^|\.)tls\.key\.file$/,
    clientAuth: { key: /(?:^|\.)tls\.require\.and\.verify\.client\.cert$/, isDefault: false },
  },
  'redis-cluster': REDIS,
  'redis-sentinel': REDIS,
};
