/** Tells the logs of ZooKeeper's clients and of its servers apart. */

/** These programs are clients of ZooKeeper, and their network errors resemble those of its server. */
export const CLIENT_PROGRAM_LINE =
  /\borg\.apache\.(?:hadoop|hbase|hive|solr|spark|flink|storm|druid|pulsar|bookkeeper)\.|\borg\.springframework\.|\b(?:ipc\.(?:Client|Server)|(?:namenode|datanode|regionserver|resourcemanager)\.[A-Z])/;

/** Matches a line of ZooKeeper's client library, which applications write with ZooKeeper's layout. */
export const CLIENT_LIBRARY_LINE = /\bClientCnxn\b|-SendThread\(|\borg\.apache\.curator\./;

export const CLIENT_LOG_ADVICE =
  'it is a client of ZooKeeper, so also check the logs of the ZooKeeper servers';

/** Captures the server's ID, which separates the servers of a log that has no other prefix. */
export const SERVER_ID = { label: 'myid', pattern: /\[myid[:=](\d{1,19})\]/ } as const;
