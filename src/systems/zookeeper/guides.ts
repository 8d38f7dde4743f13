const DOCS = 'https://zookeeper.apache.org/doc/r3.9.3';

export const ZOOKEEPER_GUIDES = {
  logTool: `${DOCS}/zookeeperTools.html#zkTxnLogToolkit`,
  recovery: `${DOCS}/zookeeperAdmin.html#sc_troubleshooting`,
} as const;
