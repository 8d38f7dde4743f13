import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '../../../../support/eventually.ts';
import type { Member } from '../../harness/members.ts';
import { type RunningProcess, start, UIDS } from '../../harness/processes.ts';
import { type Place, runInPod, type System } from '../../harness/system.ts';

const COOKIE = 'quorum-probe-lab';

/** With Erlang's default of 60 s, the network partition test would take minutes. */
const TICK_TIME_S = 8;

/** Three nodes that pause in a minority. */
export const rabbitmq: System = {
  profile: 'rabbitmq',
  needsSize: 'The sidecar reads no status from RabbitMQ.',
  label: 'rabbitmq',
  size: 3,
  pollIntervalMs: 1000,
  async prepare({ directory, fabric }) {
    await writeFile(join(directory, '.erlang.cookie'), COOKIE);
    await chmod(join(directory, '.erlang.cookie'), 0o400);
    const nodes = fabric.pods.map(
      (pod, index) =>
        `cluster_formation.classic_config.nodes.${index + 1} = ${formatNodeName(pod)}`,
    );
    const lines = [
      'cluster_formation.peer_discovery_backend = classic_config',
      ...nodes,
      'cluster_partition_handling = pause_minority',
      'log.console = true',
    ];
    await writeFile(join(directory, 'rabbitmq.conf'), `${lines.join('\n')}\n`);
    await writeFile(join(directory, 'enabled_plugins'), '[].\n');
  },
  start: (place) => startRabbitMq(place, TICK_TIME_S),
  isServing: async (place) => {
    const nodes = await evaluate(place, 'rabbit_nodes:all_running()');
    return nodes !== null && nodes.split('rabbit@').length === place.fabric.pods.length + 1;
  },
};

export function startRabbitMq({ directory, pod }: Place, tickTimeSeconds: number): RunningProcess {
  return start({
    namespace: pod.namespace,
    uid: UIDS.application,
    workingDirectory: directory,
    logFile: join(directory, 'rabbitmq.log'),
    command: ['/usr/lib/rabbitmq/bin/rabbitmq-server'],
    environment: {
      HOME: directory,
      RABBITMQ_NODENAME: formatNodeName(pod),
      RABBITMQ_USE_LONGNAME: 'true',
      RABBITMQ_CONFIG_FILE: join(directory, 'rabbitmq'),
      RABBITMQ_ENABLED_PLUGINS_FILE: join(directory, 'enabled_plugins'),
      RABBITMQ_MNESIA_BASE: join(directory, 'mnesia'),
      RABBITMQ_LOG_BASE: directory,
      RABBITMQ_PID_FILE: join(directory, 'pid'),
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: `+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -kernel net_ticktime ${tickTimeSeconds}`,
      // This makes the script exec the server, so that signals reach it.
      RUNNING_UNDER_SYSTEMD: 'true',
    },
  });
}

const SPLIT_TIMEOUT_MS = 30_000;

/**
 * Resumes a hung node and restarts it. The other nodes have marked it as down without its
 * knowledge, and `pause_minority` does not handle that split brain. RabbitMQ's guide recommends a
 * restart.
 */
export async function resumeAndRestart(member: Member): Promise<void> {
  const name = formatNodeName(member.pod);
  // The sidecar reports the hang at about the time at which the peers give up, so either can be first.
  for (const pod of member.fabric.pods.filter(({ index }) => index !== member.pod.index))
    await waitForTruth({ ...member, pod }, `not lists:member(list_to_atom("${name}"), nodes())`);
  member.server.signal('SIGCONT');
  await waitForTruth(member, 'rabbit_node_monitor:partitions() =/= []');
  await member.server.stop('SIGTERM');
  await member.server.start();
}

async function waitForTruth(place: Place, expression: string): Promise<void> {
  await eventually({
    what: `${expression} is true on ${place.pod.name}`,
    withinMs: SPLIT_TIMEOUT_MS,
    check: async () => (await evaluate(place, expression))?.includes('true') || null,
  });
}

function formatNodeName({ address }: { readonly address: string }): string {
  return `rabbit@${address}`;
}

/** Evaluates an Erlang expression on the node. This is seconds faster than rabbitmqctl. */
export function evaluate(
  place: Place,
  expression: string,
  timeoutSeconds?: number,
): Promise<string | null> {
  const call = ['erl_call', '-c', COOKIE, '-name', formatNodeName(place.pod), '-e'];
  return runInPod(place, ['sh', '-c', `echo '${expression}.' | ${call.join(' ')}`], timeoutSeconds);
}
