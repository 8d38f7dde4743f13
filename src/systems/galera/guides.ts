const DOCS = 'https://mariadb.com/docs/galera-cluster/high-availability';

export const GALERA_GUIDES = {
  bootstrap: `${DOCS}/resetting-the-quorum-cluster-bootstrap`,
  stateTransfer: `${DOCS}/state-snapshot-transfers-ssts-in-galera-cluster/manual-sst-of-galera-cluster-node-with-mariadb-backup`,
} as const;
