import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fetchPinnedJars } from '../../harness/jars.ts';
import { type Place, runInPod, type System, startInPod } from '../../harness/system.ts';

const VERSION = '5.7.0';
const HEAP = ['-Xms48m', '-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];

/** Three members with the default timeouts, except that a split cluster merges sooner. */
export async function fetchHazelcast(): Promise<System> {
  const classPath = (await fetchPinnedJars('hazelcast', VERSION)).join(':');
  return {
    profile: 'hazelcast',
    needsSize: 'The sidecar reads no status from Hazelcast.',
    label: 'hazelcast',
    size: 3,
    pollIntervalMs: 1_000,
    prepare: (place) => writeFile(join(place.directory, 'hazelcast.yaml'), renderConfig(place)),
    start: ({ directory, pod }) =>
      startInPod({ directory, pod }, 'hazelcast.log', [
        'java',
        ...HEAP,
        `-Dhazelcast.config=${join(directory, 'hazelcast.yaml')}`,
        '-cp',
        classPath,
        'com.hazelcast.core.server.HazelcastMemberStarter',
      ]),
    isServing: async (place) => {
      const url = `http://${place.pod.address}:5701/hazelcast/health`;
      const health = await runInPod(place, [
        'curl',
        '--silent',
        '--fail',
        '--max-time',
        '1.5',
        url,
      ]);
      return health !== null && /"clusterSize":3\b/.test(health);
    },
  };
}

function renderConfig({ pod, fabric }: Place): string {
  const members = fabric.pods.map(({ address }) => `"${address}:5701"`).join(', ');
  return [
    'hazelcast:',
    '  cluster-name: lab',
    '  network:',
    '    port: { port: 5701, auto-increment: false }',
    `    interfaces: { enabled: true, interfaces: ["${pod.address}"] }`,
    '    join:',
    '      auto-detection: { enabled: false }',
    '      multicast: { enabled: false }',
    `      tcp-ip: { enabled: true, member-list: [${members}] }`,
    '    rest-api:',
    '      enabled: true',
    '      endpoint-groups: { HEALTH_CHECK: { enabled: true } }',
    '  properties:',
    '    hazelcast.phone.home.enabled: false',
    // Five and two minutes by default.
    '    hazelcast.merge.first.run.delay.seconds: 10',
    '    hazelcast.merge.next.run.delay.seconds: 10',
    '',
  ].join('\n');
}
