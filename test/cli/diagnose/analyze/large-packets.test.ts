import assert from 'node:assert/strict';
import { test } from 'node:test';
import { APP, listens, row } from '../../../agent/connections/rows.ts';
import { fileText } from '../../../agent/sockets/kernel-text.ts';
import { buildCluster, writeProcFolder } from '../../rollout/fake-rollout.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import { diagnoseAsJson } from '../fake-cluster.ts';

const [FIRST, SECOND, LEADER] = ADDRESSES;

for (const [txQueueBytes, namesMtu] of [
  [20, false],
  [50_000, true],
] as const) {
  test(`a stalled queue of ${txQueueBytes} bytes ${namesMtu ? 'points' : 'does not point'} to the MTU`, async (t) => {
    const listSockets = (address: string, retransmits: number) => [
      listens('*:2181'),
      listens('*:3888'),
      ...(address === LEADER
        ? [
            listens('*:2888'),
            row(`${LEADER}:2888`, `${FIRST}:40000`),
            row(`${LEADER}:2888`, `${SECOND}:40000`, APP, {
              txQueueBytes,
              retransmits,
              timer: 'retransmit',
            }),
          ]
        : [
            row(`${address}:40000`, `${LEADER}:2888`),
            address === FIRST
              ? row(`${FIRST}:3888`, `${SECOND}:40001`)
              : row(`${SECOND}:40001`, `${FIRST}:3888`),
          ]),
    ];
    const members = ADDRESSES.slice(0, 3).map((address) => ({
      address,
      reads: [4, 5].map((retransmits) =>
        writeProcFolder(t, [fileText(listSockets(address, retransmits)), fileText([])]),
      ),
    }));
    const { causes } = await diagnoseAsJson(buildCluster({ listMembers: () => members }));
    const loss = causes.find(({ code }) => code === 'one-way-loss');
    assert.equal(loss?.remedy.includes('MTU'), namesMtu);
  });
}
