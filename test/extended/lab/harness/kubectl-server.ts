/** Presents lab members to the built CLI as a StatefulSet, through a kubectl executable. */
import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import * as z from 'zod';
import type { KubectlResult } from '../../../../src/cli/kubectl/kubectl.ts';
import { quoteShellArgument } from '../../../../src/common/util/pure/shell.ts';
import { fakeKubectlGet } from '../../../cli/diagnose/fake-cluster.ts';
import { forwardToNamespace, runInNamespace } from './diagnose-kubectl.ts';
import type { Member } from './members.ts';
import { getWorkspace } from './workspace.ts';

interface LabStatefulSet {
  /** The name of the StatefulSet, and of its container and image. */
  readonly name: string;
  /** The pods in ordinal order. Each has an outdated revision until it is evicted. */
  readonly members: readonly Member[];
  /** Restarts the server of an evicted pod. The pod is terminating until the promise resolves. */
  readonly replace: (member: Member) => Promise<void>;
}

interface LabKubectl {
  /** The environment in which a command finds the executable. */
  readonly environment: Readonly<Record<string, string>>;
  /** Rejects as soon as a call or a replacement fails. It never resolves. */
  readonly failure: Promise<never>;
}

type PodStage = 'outdated' | 'terminating' | 'updated';

const CLIENT = fileURLToPath(new URL('kubectl-client.js', import.meta.url));
const NAMESPACE = 'lab';

const callSchema = z.object({ args: z.array(z.string()), input: z.string() });
const evictionSchema = z.object({ metadata: z.object({ name: z.string() }) });

/**
 * Serves a StatefulSet with the update strategy `OnDelete` for the duration of a test. Its pods have
 * no readiness probe, so only the command's own checks can delay an eviction.
 */
export async function serveStatefulSet(t: TestContext, set: LabStatefulSet): Promise<LabKubectl> {
  const pods = set.members.map((member, ordinal) => ({ member, name: `${set.name}-${ordinal}` }));
  const stages = new Map<string, PodStage>();
  let fail: (error: unknown) => void = () => {};
  const failure = new Promise<never>((_, reject) => {
    fail = reject;
  });

  function findMember(name: string): Member {
    const found = pods.find((pod) => pod.name === name);
    if (found === undefined) throw new Error(`there is no pod ${name}`);
    return found.member;
  }

  async function evict(name: string): Promise<void> {
    stages.set(name, 'terminating');
    await set.replace(findMember(name));
    stages.set(name, 'updated');
  }

  function get(args: readonly string[]): KubectlResult {
    const objects = {
      statefulset: [buildStatefulSet(set)],
      pods: pods.map(({ name, member }) =>
        buildPod(set, name, member.pod.address, stages.get(name) ?? 'outdated'),
      ),
      poddisruptionbudgets: [],
    };
    return fakeKubectlGet({ objects }, args);
  }

  async function respond(call: unknown, response: ServerResponse): Promise<void> {
    const { args, input } = callSchema.parse(call);
    const [verb, target = '', ...rest] = args;
    if (verb === 'get') return sendResult(response, get(args.slice(1)));
    if (verb === 'exec') {
      const command = rest.slice(rest.indexOf('--') + 1);
      return sendResult(response, await runInNamespace(findMember(target).pod.namespace, command));
    }
    if (verb === 'port-forward') {
      const port = Number(rest[0]?.slice(':'.length));
      const { namespace } = findMember(target.slice('pod/'.length)).pod;
      const forward = await forwardToNamespace(namespace, port);
      response.on('close', () => forward.close());
      response.write(`Forwarding from 127.0.0.1:${forward.port} -> ${port}\n`);
      return;
    }
    if (verb === 'create') {
      const evicting = evict(evictionSchema.parse(JSON.parse(input)).metadata.name);
      response.end();
      return await evicting;
    }
    response.writeHead(403).end(`Error from server (Forbidden): ${verb} is forbidden`);
  }

  const directory = await mkdtemp(join(getWorkspace().directory, 'kubectl-'));
  const socket = join(directory, 'socket');
  const server = createServer((request, response) => {
    json(request)
      .then((call) => respond(call, response))
      .catch(fail);
  });
  await once(server.listen(socket), 'listening');
  t.after(() => server.close().closeAllConnections());
  const command = [process.execPath, CLIENT, socket].map(quoteShellArgument).join(' ');
  await writeFile(join(directory, 'kubectl'), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  return { environment: { PATH: directory }, failure };
}

function sendResult(response: ServerResponse, result: KubectlResult): void {
  if (result.kind === 'ok') response.end(result.out);
  else response.writeHead(500).end(result.reason);
}

function buildStatefulSet({ name, members }: LabStatefulSet): object {
  return {
    kind: 'StatefulSet',
    metadata: { name, namespace: NAMESPACE },
    spec: {
      replicas: members.length,
      selector: { matchLabels: { app: name } },
      updateStrategy: { type: 'OnDelete' },
    },
    status: { updateRevision: 'new' },
  };
}

function buildPod(set: LabStatefulSet, name: string, address: string, stage: PodStage): object {
  const revision = stage === 'updated' ? 'new' : 'old';
  return {
    kind: 'Pod',
    metadata: {
      name,
      namespace: NAMESPACE,
      uid: `${revision}-${name}`,
      labels: { app: set.name, 'controller-revision-hash': revision },
      ownerReferences: [{ kind: 'StatefulSet', name: set.name, controller: true }],
      ...(stage === 'terminating' && { deletionTimestamp: new Date().toISOString() }),
    },
    spec: { containers: [{ name: set.name, image: set.name }] },
    status: {
      phase: 'Running',
      podIP: address,
      podIPs: [{ ip: address }],
      conditions: [{ type: 'Ready', status: 'True' }],
      containerStatuses: [{ name: set.name, ready: true, restartCount: 0, state: { running: {} } }],
    },
  };
}
