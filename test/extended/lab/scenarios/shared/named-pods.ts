/** An ensemble whose sidecars know the members by their DNS names, as in a StatefulSet. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { eventually } from '../../../../support/eventually.ts';
import { createEnsemble, startTogether } from '../../harness/ensemble.ts';
import type { Pod } from '../../harness/fabric.ts';
import type { Member } from '../../harness/members.ts';
import { getPodDnsName, writeHosts } from '../../harness/resolver.ts';
import { runInPod, type System } from '../../harness/system.ts';

interface NamedPodOptions {
  /** The names in the sidecars' list that no pod has, as after a scale-down. */
  readonly removedNames?: readonly string[];
}

export async function startNamedPods(
  t: TestContext,
  system: System,
  { removedNames = [] }: NamedPodOptions = {},
) {
  const ensemble = await createEnsemble(system, {
    agentArguments: (_, { pods }) => [
      `--members=${[...pods.map(getPodDnsName), ...removedNames]}`,
      '--ask=server,peers',
      '--bootstrap=false',
    ],
  });
  const { fabric, members, resolver } = ensemble;
  t.after(async () => {
    await Promise.all(
      members.flatMap(({ server, agent }) => [server.stop('SIGKILL'), agent.stop('SIGKILL')]),
    );
    await ensemble.stop();
  });
  const pods: Pod[] = [...fabric.pods];
  await startTogether(ensemble);
  await system.form?.(members);
  await waitUntilReady(members);
  return {
    fabric,
    members,
    getPod: ({ pod }: Member): Pod => pods[pod.index] ?? assert.fail(),
    /** Replaces the pods at once with pods that have other addresses. `whileDown` runs before they start. */
    async move(moved: readonly Member[], whileDown?: () => Promise<unknown>): Promise<void> {
      await Promise.all(
        moved.flatMap(({ server, agent }) => [server.stop(), agent.stop('SIGKILL')]),
      );
      for (const { pod } of moved) {
        const renumbered = await fabric.renumber(pod);
        pods[pod.index] = renumbered;
        await writeHosts(renumbered);
      }
      await resolver.publish(pods);
      await whileDown?.();
      await Promise.all(moved.flatMap(({ server, agent }) => [server.start(), agent.start()]));
    },
  };
}

const REQUEST_TIMEOUT_SECONDS = 10;

/** Returns the body of the sidecar's response, whatever its status. */
export async function readEndpoint(member: Member, path: string): Promise<string> {
  const command = ['curl', '--silent', '--noproxy', '*', `http://127.0.0.1:4888${path}`];
  return (await runInPod(member, command, REQUEST_TIMEOUT_SECONDS)) ?? '';
}

export function waitForResponse(member: Member, path: string, expected: RegExp): Promise<string> {
  return eventually({
    what: `${path} of ${member.pod.name} matches ${expected}`,
    withinMs: 150_000,
    async check() {
      const body = await readEndpoint(member, path);
      assert.match(body, expected);
      return body;
    },
  });
}

export async function waitUntilReady(members: readonly Member[]): Promise<void> {
  for (const member of members)
    await waitForResponse(member, '/readyz?verbose', /^\[\+\].*readyz check passed/s);
}
