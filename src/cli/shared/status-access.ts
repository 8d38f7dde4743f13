import type { ContainerSummary } from './containers.ts';
import { listPeerListeners, type ServerConfigSetting } from './from-settings.ts';

/** What the probe needs in order to read a server's status. */
export type AccessRequirement = 'TLS settings' | 'credentials' | 'SASL';

interface SettingPattern {
  readonly key: RegExp;
  readonly value: RegExp;
  /** The setting is a list of `LISTENER:VALUE`, in which only the listener between the members counts. */
  readonly isPerListener?: true;
}

/** A rule applies if a setting matches, or if the image protects the status by default. */
type AccessRule = (SettingPattern | { readonly image: RegExp }) & {
  readonly needs: AccessRequirement;
  /** The rule does not apply if one of these settings exists, because the status is then available without `needs`. */
  readonly unless?: SettingPattern | readonly SettingPattern[];
  /** The rule does not apply if the container also declares this plaintext port. */
  readonly unlessPort?: number;
};

const ON = /^(?:true|yes|on|1)$/i;
const OFF = /^(?:false|no|off|0)$/i;
const SET = /\S/;
/**
 * Excludes a command substitution without a fixed path. Scripts copy an optional password file into
 * a variable that way, so only the variable that names the file shows that there is a password.
 */
const PASSWORD = /^(?!\$\((?!\w+\))[^/]*$|`[^/]*$)\s*\S/;
const PORT = /^[1-9]\d*$/;

const OPENSEARCH_IMAGE = /(?:^|\/)opensearchproject\/opensearch(?:[:@]|$)/;
const OPENSEARCH_SECURITY_OFF = {
  key: /^(?:disable\.security\.plugin|plugins\.security\.disabled)$/,
  value: ON,
};
const OPENSEARCH_HTTPS = /^plugins\.security\.ssl\.http\.enabled$/;
const OPENSEARCH_DEMO_OFF = { key: /^disable\.install\.demo\.config$/, value: ON };

const REDIS_RULES: readonly AccessRule[] = [
  { needs: 'credentials', key: /(?:^|\.)requirepass$/, value: SET },
  {
    needs: 'credentials',
    key: /^(?:redis|valkey)\.(?:sentinel\.)?password(?:\.file)?$/,
    value: PASSWORD,
  },
  {
    needs: 'TLS settings',
    key: /(?:^|\.)tls\.port$/,
    value: PORT,
    unless: { key: /^port$/, value: PORT },
  },
  { needs: 'TLS settings', key: /^(?:redis|valkey)\.(?:sentinel\.)?tls\.enabled$/, value: ON },
];

const BITNAMI_SEARCH_RULES: readonly AccessRule[] = [
  { needs: 'TLS settings', key: /^(?:elastic|open)search\.enable\.rest\.tls$/, value: ON },
  { needs: 'credentials', key: /^(?:elastic|open)search\.enable\.security$/, value: ON },
];

/** The settings with which each system protects its status request, keyed by profile name. */
const ACCESS_RULES: Readonly<Record<string, readonly AccessRule[]>> = {
  zookeeper: [
    {
      needs: 'TLS settings',
      key: /(?:^|\.)secure\.?client\.?port$/,
      value: PORT,
      unlessPort: 2181,
      unless: { key: /^(?:zookeeper\.|zoo\.cfg\.)?client\.?port$/, value: PORT },
    },
  ],
  cassandra: [
    { needs: 'credentials', key: /(?:^|\.)authenticator$/, value: /PasswordAuthenticator/ },
    {
      needs: 'credentials',
      key: /^cassandra\.password(?:\.file)?$/,
      value: PASSWORD,
      unless: { key: /(?:^|\.)authenticator$/, value: /AllowAll/ },
    },
    { needs: 'TLS settings', key: /(?:^|\.)client\.encryption(?:\.options\.enabled)?$/, value: ON },
  ],
  etcd: [
    { needs: 'TLS settings', key: /(?:^|\.)listen\.client\.urls$/, value: /^(?!.*http:).*https:/ },
    { needs: 'credentials', key: /^etcd\.root\.password(?:\.file)?$/, value: PASSWORD },
  ],
  consul: [
    { needs: 'credentials', key: /(?:^|\.)acl\.default\.policy$/, value: /^deny$/ },
    { needs: 'TLS settings', key: /(?:^|\.)ports\.http$/, value: /^-1$/ },
  ],
  vault: [
    {
      needs: 'TLS settings',
      key: /(?:^|\.)tls\.cert\.file$/,
      value: SET,
      unless: { key: /(?:^|\.)tls\.disable$/, value: ON },
    },
  ],
  elasticsearch: [
    ...BITNAMI_SEARCH_RULES,
    // Elastic's operator keeps the configuration in a Secret, and always enables security.
    {
      needs: 'TLS settings',
      key: /^readiness\.probe\.protocol$|\.elastic\.co\/http\.scheme$/,
      value: /^https$/,
    },
    {
      needs: 'credentials',
      key: /^probe\.password\.path$|\.elastic\.co\/cluster\.name$/,
      value: SET,
    },
    { needs: 'TLS settings', key: /^xpack\.security\.http\.ssl\.enabled$/, value: ON },
    { needs: 'credentials', key: /^xpack\.security\.enabled$/, value: ON },
    {
      needs: 'credentials',
      key: /^elastic\.password(?:\.file)?$/,
      value: PASSWORD,
      unless: { key: /^xpack\.security\.enabled$/, value: OFF },
    },
  ],
  opensearch: [
    ...BITNAMI_SEARCH_RULES,
    // The image's entrypoint installs a demo configuration with HTTPS and a login.
    {
      needs: 'TLS settings',
      image: OPENSEARCH_IMAGE,
      unless: [OPENSEARCH_SECURITY_OFF, OPENSEARCH_DEMO_OFF, { key: OPENSEARCH_HTTPS, value: OFF }],
    },
    { needs: 'credentials', image: OPENSEARCH_IMAGE, unless: OPENSEARCH_SECURITY_OFF },
    { needs: 'TLS settings', key: OPENSEARCH_HTTPS, value: ON, unless: OPENSEARCH_SECURITY_OFF },
    {
      needs: 'credentials',
      key: /^opensearch\.initial\.admin\.password$/,
      value: PASSWORD,
      unless: OPENSEARCH_SECURITY_OFF,
    },
  ],
  nats: [{ needs: 'TLS settings', key: /^https\.port$/, value: PORT }],
  'kafka-kraft': [
    {
      needs: 'SASL',
      key: /(?:^|\.)listener\.security\.protocol\.map$/,
      value: /^SASL_/i,
      isPerListener: true,
    },
    {
      needs: 'TLS settings',
      key: /(?:^|\.)listener\.security\.protocol\.map$/,
      value: /^SSL$/i,
      isPerListener: true,
    },
  ],
  'redis-cluster': REDIS_RULES,
  'redis-sentinel': REDIS_RULES,
};

/**
 * Lists what the probe needs to read the status of a server with these settings, and the evidence
 * for each need. The settings' values are not returned, because they may be passwords.
 */
export function listAccessRequirements(
  profile: string,
  settings: readonly ServerConfigSetting[],
  { image, ports }: Pick<ContainerSummary, 'image' | 'ports'>,
): ReadonlyMap<AccessRequirement, string> {
  // The members use the first of several listeners, whose names ignore case.
  const listener = listPeerListeners(profile, settings)[0]?.toUpperCase();
  const selectEntry = (list: string): string =>
    list
      .split(',')
      .map((entry) => entry.trim().split(':'))
      .find(([name]) => name?.toUpperCase() === listener)?.[1] ?? '';
  const find = ({ key, value, isPerListener }: SettingPattern) =>
    settings.find(
      (setting) =>
        key.test(setting.key) &&
        value.test(isPerListener ? selectEntry(setting.value) : setting.value),
    );
  return new Map(
    (ACCESS_RULES[profile] ?? []).flatMap((rule): [AccessRequirement, string][] => {
      if ([rule.unless ?? []].flat().some(find)) return [];
      if ('image' in rule)
        return rule.image.test(image) ? [[rule.needs, "the image's default"]] : [];
      const found = find(rule);
      if (ports.some((port) => port === rule.unlessPort && String(port) !== found?.value))
        return [];
      return found === undefined ? [] : [[rule.needs, `${found.name} is set`]];
    }),
  );
}
