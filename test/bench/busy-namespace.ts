import { buildTestProgramCommand, type Program, startProgram } from '../support/programs.ts';
import { type Namespace, openNamespace } from './network.ts';

/** A network namespace that holds both ends of many connections on the client port. */
export interface BusyNamespace {
  readonly namespace: Namespace;
  /** Opens connections until the namespace has this many sockets. */
  growTo(sockets: number): Promise<void>;
  close(): Promise<void>;
}

/** Each connection takes two descriptors, and a process is usually limited to 20,000. */
const CONNECTIONS_PER_HOLDER = 8_000;

export async function openBusyNamespace(): Promise<BusyNamespace> {
  const namespace = await openNamespace();
  const holders: Program[] = [];
  let connections = 0;

  async function addHolder(count: number): Promise<void> {
    const address = `127.0.1.${holders.length + 1}`;
    const holder = startProgram(
      namespace.inside(buildTestProgramCommand('bench/holder.ts', address, `${count}`)),
    );
    holders.push(holder);
    await holder.nextLine();
  }

  return {
    namespace,
    async growTo(sockets) {
      const wanted = Math.ceil(sockets / 2);
      const added: Promise<void>[] = [];
      while (connections < wanted) {
        const count = Math.min(CONNECTIONS_PER_HOLDER, wanted - connections);
        connections += count;
        added.push(addHolder(count));
      }
      await Promise.all(added);
    },
    async close() {
      await Promise.all(holders.map((holder) => holder.stop()));
      await namespace.close();
    },
  };
}
