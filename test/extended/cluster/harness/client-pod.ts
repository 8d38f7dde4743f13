import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { IMAGES } from './images.ts';
import { apply } from './overlay.ts';

interface ClientPod {
  readonly name: string;
  /** The program's path below `test/`. It can import only the files that are listed below. */
  readonly program: string;
  readonly args: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Runs a TypeScript program in a pod. The Node.js of the probe's image needs no compiler for that. */
export async function startClientPod(
  namespace: string,
  { name, program, args, labels = {}, annotations = {} }: ClientPod,
): Promise<void> {
  const files = [
    program,
    'extended/cluster/harness/split-watch.ts',
    'extended/lab/systems/zookeeper/jute.ts',
    'extended/lab/systems/zookeeper/zookeeper-client.ts',
  ].map((path) => ({
    key: basename(path),
    path,
  }));
  const data = Object.fromEntries(
    files.map(({ key, path }) => [
      key,
      readFileSync(join(import.meta.dirname, '../../..', path), 'utf8'),
    ]),
  );
  const spec = {
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 1,
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      {
        name,
        image: IMAGES.probe,
        command: ['/nodejs/bin/node', `/test/${program}`, ...args],
        // Without a request, a busy node would starve the client and inflate the write gaps.
        resources: { requests: { cpu: '50m' } },
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        volumeMounts: [{ name: 'files', mountPath: '/test' }],
      },
    ],
    volumes: [{ name: 'files', configMap: { name, items: files } }],
  };
  const items = [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data },
    { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels, annotations }, spec },
  ];
  await apply(namespace, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}
