const DOCS = 'https://cassandra.apache.org/doc/5.0/cassandra/managing/operating';

export const CASSANDRA_GUIDES = {
  replaceNode: `${DOCS}/topo_changes.html#replacing-a-dead-node`,
} as const;
