/** What the CLI knows about both Redis Cluster and Redis Sentinel. */

import type { ContainerMatcher } from '../detection.ts';
import { type AccessRule, type LoginSettings, ON, PASSWORD, PORT, SET } from '../logins.ts';

export const REDIS_SERVER_CONTAINERS: readonly ContainerMatcher[] = [
  { image: /^(?:redis|valkey)$/ },
  // The name must start a command, because `redis-server` is also a common host name.
  { text: /(?:^|[;&]|\bexec )[ \t]*(?:\/[\w./-]*\/)?(?:redis|valkey)-server(?:\s|$)/m },
];

export const REDIS_LOGIN: LoginSettings = {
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

export const REDIS_ACCESS_RULES: readonly AccessRule[] = [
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
