const DOCS = 'https://redis.io/docs/latest/operate/oss_and_stack/management';

export const REDIS_GUIDES = {
  addReplica: `${DOCS}/scaling/#add-a-new-node-as-a-replica`,
  cluster: `${DOCS}/scaling/`,
  corruptLog: `${DOCS}/persistence/#what-should-i-do-if-my-aof-gets-corrupted`,
  persistence: `${DOCS}/persistence/`,
  sentinel: `${DOCS}/sentinel/`,
} as const;
