import { readPackageVersion } from '../../../../src/common/util/version.ts';

/** The images that the tests run. The node provider assembles them locally under these names. */
export const IMAGES = {
  /** The probe's image, which must already be on the nodes or in a registry that they can reach. */
  probe:
    process.env['QUORUM_CLUSTER_IMAGE'] ?? `docker.io/library/quorum-probe:${readPackageVersion()}`,
  /** The Dockerfile's `rollout` target. */
  rollout:
    process.env['QUORUM_CLUSTER_ROLLOUT_IMAGE'] ??
    `docker.io/library/quorum-probe-rollout:${readPackageVersion()}`,
  /** The probe of the release that `previous-release.ts` names. */
  previous: 'docker.io/library/quorum-probe-previous:0.11.0',
  pause: 'registry.k8s.io/pause:3.10',
  zookeeper: 'docker.io/library/zookeeper:3.9',
  etcd: 'quay.io/coreos/etcd:v3.4.23',
  redis: 'docker.io/library/redis:7.0.15',
  elasticsearch: 'docker.io/library/elasticsearch:9.5.3',
  cassandra: 'docker.io/library/cassandra:5.0.6',
  prometheus: 'docker.io/prom/prometheus:v3.16.0',
  /** HAProxy with iptables, which replaces Istio's proxy if Istio cannot be compiled. */
  standInProxy: 'localhost/stand-in-proxy:test',
} as const;

/** Returns the fields with which kustomize replaces an image by the probe's image. */
export function splitProbeImage(): { readonly newName: string; readonly newTag: string } {
  const [, newName = '', newTag = ''] = /^(.*):([^:/]*)$/.exec(IMAGES.probe) ?? [];
  return { newName, newTag };
}
