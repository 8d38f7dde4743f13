import { dirname, join } from 'node:path';
import { fetchCondaProgram } from '../../harness/conda.ts';

const VERSION = '25.0.2';

export interface Jdk {
  readonly java: string;
  readonly javac: string;
}

/**
 * Debian 12's JDK, for the servers that do not support Java 25. Cassandra 5.0, Elasticsearch 8 and
 * OpenSearch 2 were built around the security manager, which Java 24 removed, and NiFi 1 ends at Java 17.
 */
export const JDK_17: Jdk = {
  java: '/usr/lib/jvm/default-java/bin/java',
  javac: '/usr/lib/jvm/default-java/bin/javac',
};

let jdk: Promise<Jdk> | undefined;

/**
 * Returns a JDK for the servers that need Java 21 or later, because Debian 12 has only Java 17. The
 * JDK is copied once, because a second copy would overwrite the files of running servers.
 * `lib/modules` has no checksum, because micromamba writes the installation path into it.
 */
export function fetchJdk(): Promise<Jdk> {
  jdk ??= fetchCondaProgram('openjdk', VERSION).then((java) => ({
    java,
    javac: join(dirname(java), 'javac'),
  }));
  return jdk;
}
