import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listens, row } from '../../agent/connections/rows.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { runRollout, writeProcFolder } from '../rollout/fake-rollout.ts';

const ADDRESSES = ['10.96.8.10', '10.96.6.11', '10.96.7.10'];
const spec = { containers: [{ name: 'etcd', image: 'etcd:3.5' }] };

for (const isBoundToPod of [true, false]) {
  test(`an unanswered status request is blamed on ${isBoundToPod ? 'a listener on the pod address' : 'the login if the listener is reachable'}`, async (t) => {
    const members = ADDRESSES.map((address) => {
      const sockets = [
        listens(`${isBoundToPod ? address : '*'}:2379`),
        listens(`${address}:2380`),
        ...ADDRESSES.filter((peer) => peer !== address).flatMap((peer) =>
          [40000, 40001].flatMap((port) => [
            row(`${address}:2380`, `${peer}:${port}`),
            row(`${address}:${port}`, `${peer}:2380`),
          ]),
        ),
      ];
      const reads = [writeProcFolder(t, [fileText(sockets), fileText([])])];
      return { address, spec, containers: ['etcd'], reads, forward: { 2379: '' } };
    });
    const lines: string[] = [];
    await runRollout({ listMembers: () => members, print: (line) => lines.push(line) }, [
      '--may-stop=zookeeper-0',
    ]);
    const output = lines.join('\n');
    assert.equal(output.includes('listens only on 10.96.'), isBoundToPod, output);
    assert.equal(output.includes('login or TLS'), !isBoundToPod, output);
  });
}
