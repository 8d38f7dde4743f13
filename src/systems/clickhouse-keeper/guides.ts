const DOCS = 'https://clickhouse.com/docs/guides/oss/deployment-and-scaling/keeper';

export const CLICKHOUSE_KEEPER_GUIDES = {
  reconfiguration: `${DOCS}#reconfiguration`,
  recovery: `${DOCS}#recovering-after-losing-quorum`,
} as const;
