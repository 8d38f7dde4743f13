/**
 * The settings in which a server's container names its login and certificates. Each pattern matches
 * the normalized key of a setting.
 */
export interface LoginSettings {
  /** The settings with the password, by precedence. A key that ends in `.file` or `.path` names a file. */
  readonly passwords?: readonly RegExp[];
  readonly username?: RegExp;
  readonly ca?: RegExp;
  readonly certificate?: RegExp;
  readonly privateKey?: RegExp;
  /** The folder against which the system's image resolves a relative path. */
  readonly configFolder?: string;
  /**
   * The folders in which an image or operator expects ca.crt, tls.crt and tls.key without a setting.
   * `evidence` matches a variable or script of the pod, if the folder could also hold a Java keystore.
   */
  readonly pemFolders?: readonly { readonly path: string; readonly evidence?: RegExp }[];
  /** Matches the images that may enable a login by themselves unless they have the setting `key`. */
  readonly securesItself?: { readonly image: RegExp; readonly key: RegExp };
  /** A chart that generates a new password at every upgrade unless `value` is set, by its pods' label `chart`. */
  readonly rotatingChart?: { readonly label: string; readonly value: string };
  /** The setting that makes a TLS listener require a client certificate. */
  readonly clientAuth?: { readonly key: RegExp; readonly isDefault: boolean };
}

const REDIS: LoginSettings = {
  passwords: [
    /(?:^|\.)requirepass$/,
    /^(?:redis|valkey)\.sentinel\.password(?:\.file)?$/,
    /^(?:redis|valkey)\.password(?:\.file)?$/,
    /^rediscli\.auth$/,
    /^auth$/,
  ],
  ca: /(?:^|\.)tls\.ca\.(?:cert\.)?file$/,
  certificate: /(?:^|\.)tls\.cert\.file$/,
  privateKey: /(?:^|\.)tls\.key\.file$/,
  clientAuth: { key: /(?:^|\.)tls\.auth\.clients$/, isDefault: true },
};

const USES_PEM = /_TLS_USE_PEM=(?:true|yes)$/m;
const ETCD_CA = /^(?:etcd\.|client\.transport\.security\.)?trusted\.ca\.file$/;

/** The login settings of each system's own images and of Bitnami's, keyed by profile name. */
export const LOGIN_SETTINGS: Readonly<Record<string, LoginSettings>> = {
  cassandra: {
    passwords: [/^cassandra\.password(?:\.file)?$/],
    username: /^cassandra\.user(?:name)?(?:\.file)?$/,
    // An init container of Bitnami's chart converts these files to a keystore.
    pemFolders: [{ path: '/certs', evidence: /\/certs\/ca\.crt/ }],
    clientAuth: { key: /client\.encryption\.options\.require\.client\.auth$/, isDefault: false },
  },
  etcd: {
    passwords: [/^etcd\.root\.password(?:\.file)?$/],
    ca: /^etcdctl\.cacert$/,
    certificate: /^(?:etcd\.|client\.transport\.security\.)?cert\.file$/,
    privateKey: /(?:^|\.)key\.file$/,
    // A trusted CA makes etcd require client certificates even without client-cert-auth (`TLSInfo.ServerConfig`).
    clientAuth: { key: ETCD_CA, isDefault: false },
  },
  elasticsearch: {
    // Elastic's operator provides a user with only the monitor privilege for its readiness probe.
    passwords: [/^probe\.password\.path$/, /^elastic(?:search)?\.password(?:\.file)?$/],
    username: /^probe\.username$/,
    ca: /^xpack\.security\.http\.ssl\.certificate\.authorities$/,
    certificate: /^xpack\.security\.http\.ssl\.certificate$/,
    privateKey: /\.ssl\.key$/,
    configFolder: '/usr/share/elasticsearch/config',
    pemFolders: [
      { path: '/usr/share/elasticsearch/config/http-certs' },
      { path: '/opt/bitnami/elasticsearch/config/certs', evidence: USES_PEM },
    ],
    securesItself: {
      image: /(?:^|(?:elasticsearch|library)\/)elasticsearch(?!:[5-7]\.)(?:[:@]|$)/,
      key: /^xpack\.security\.enabled$/,
    },
    rotatingChart: { label: 'elasticsearch', value: 'secret.password' },
    clientAuth: { key: /^xpack\.security\.http\.ssl\.client\.authentication$/, isDefault: false },
  },
  opensearch: {
    passwords: [/^opensearch\.(?:initial\.admin\.)?password(?:\.file)?$/],
    ca: /^plugins\.security\.ssl\.http\.pemtrustedcas\.filepath$/,
    certificate: /^plugins\.security\.ssl\.http\.pemcert\.filepath$/,
    privateKey: /\.pemkey\.filepath$/,
    configFolder: '/usr/share/opensearch/config',
    pemFolders: [{ path: '/opt/bitnami/opensearch/config/certs', evidence: USES_PEM }],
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
