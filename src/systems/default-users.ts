/** The user that each system creates for its own password, by the name of the profile. */
export const DEFAULT_USERS: Readonly<Record<string, string>> = {
  cassandra: 'cassandra',
  elasticsearch: 'elastic',
  etcd: 'root',
  opensearch: 'admin',
  'redis-cluster': 'default',
  'redis-sentinel': 'default',
};
