import { fetchPinnedJars } from '../../harness/jars.ts';
import { DEBIAN, type Release } from './zookeeper.ts';

const VERSION = '3.9.5';

/** Debian's release, and under `QUORUM_LAB_RELEASES=all` the newest one from Maven Central too. */
export async function selectReleases(): Promise<readonly Release[]> {
  return process.env['QUORUM_LAB_RELEASES'] === 'all'
    ? [DEBIAN, await fetchNewestRelease()]
    : [DEBIAN];
}

export async function fetchNewestRelease(): Promise<Release> {
  return { version: VERSION, classPath: await fetchPinnedJars('zookeeper/newest', VERSION) };
}

/** Returns Debian's release together with ZooKeeper's own Prometheus metrics provider. */
export async function fetchReleaseWithMetrics(): Promise<Release> {
  const provider = await fetchPinnedJars('zookeeper/metrics', '3.8.0');
  return {
    ...DEBIAN,
    classPath: [...DEBIAN.classPath, '/usr/share/java/servlet-api.jar', ...provider],
  };
}
