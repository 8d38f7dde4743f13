import { eventually } from '../../../../support/eventually.ts';
import { buildTestProgramCommand, run } from '../../../../support/programs.ts';
import type { Member } from '../../harness/members.ts';

/** Repeats the requests until one session has completed them, because an election ends a session. */
function runClient(
  { pod, fabric }: Member,
  verb: string,
  names: readonly string[],
): Promise<string> {
  const command = buildTestProgramCommand(
    'extended/lab/systems/zookeeper/numbered-writes.ts',
    verb,
    pod.address,
  );
  const paths = names.map((name) => `/${name}`).join('\n');
  return eventually({
    what: `${pod.name} serves`,
    withinMs: 120_000,
    check: () => run('ip', ['netns', 'exec', fabric.namespace, ...command], paths),
  });
}

export async function createZnodes(member: Member, names: readonly string[]): Promise<void> {
  await runClient(member, 'create', names);
}

export async function listMissingZnodes(
  member: Member,
  names: readonly string[],
): Promise<string[]> {
  return (await runClient(member, 'verify', names)).match(/(?<= lacks \/).+/g) ?? [];
}
