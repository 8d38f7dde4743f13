import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { formatSeconds } from './case.ts';
import { startClientPod } from './client-pod.ts';
import { type Api, kubectl } from './kubernetes.ts';
import type { LedgerProgress, LedgerResult } from './ledger-program.ts';
import { isSplit } from './split-watch.ts';

/** A client that writes through every ZooKeeper member and remembers each acknowledged write. */
export interface Ledger {
  /** Waits until exactly this many members serve under one leader, and returns their pods. */
  waitForMembers(count: number): Promise<{ leader: string; followers: readonly string[] }>;
  /** Waits until no member is a leader or a follower. */
  waitForOutage(): Promise<unknown>;
  /** Waits until more writes of this kind are acknowledged than at the time of the call. */
  waitForWrites(kind?: 'acknowledged' | 'standaloneWrites'): Promise<LedgerProgress>;
  /** Returns the counts of the current measurement without ending it. */
  readProgress(): Promise<LedgerProgress>;
  /** Starts a new measurement. */
  reset(): Promise<unknown>;
  /** Stores 10 MB, so that a member that is away has to sync when it returns. */
  storeData(): Promise<unknown>;
  /**
   * Asserts that all members have every write that a quorum acknowledged, and that the ensemble
   * was never split. A write to a standalone server is a failure unless `allowStandalone` is set.
   */
  verify(
    members: number,
    options?: { readonly allowStandalone?: boolean },
  ): Promise<LedgerResult & { readonly summary: string }>;
}

const TIMEOUT_MS = 600_000;

export async function startLedger(
  api: Api,
  namespace: string,
  pods: readonly string[],
): Promise<Ledger> {
  const args = pods.map((pod) => `${pod}.zookeeper-headless.${namespace}.svc.cluster.local.`);
  await startClientPod(namespace, {
    name: 'ledger',
    program: 'extended/cluster/harness/ledger-program.ts',
    args,
    // In a mesh, the API server's proxy must reach the ledger's results without mutual TLS.
    annotations: { 'traffic.sidecar.istio.io/excludeInboundPorts': '8080' },
  });
  const proxy = `/api/v1/namespaces/${namespace}/pods/ledger:8080/proxy`;
  const request = (path: string) => kubectl(['get', '--raw', proxy + path]);
  const readModes = async (): Promise<string[]> =>
    JSON.parse((await api.get(`${proxy}/modes`)).body);
  const readProgress: Ledger['readProgress'] = async () =>
    JSON.parse((await api.get(`${proxy}/progress`)).body);
  const waitForMembers: Ledger['waitForMembers'] = (count) =>
    eventually({
      what: `${count} members serve under one leader`,
      withinMs: TIMEOUT_MS,
      async check() {
        const modes = await readModes();
        const leader = pods[modes.indexOf('leader')];
        const followers = pods.filter((_, index) => modes[index] === 'follower');
        assert.ok(leader !== undefined && followers.length === count - 1, modes.join());
        return { leader, followers };
      },
    });
  return {
    waitForMembers,
    waitForOutage: () =>
      eventually({
        what: 'no member is a leader or a follower',
        withinMs: TIMEOUT_MS,
        async check() {
          const modes = await readModes();
          assert.ok(!modes.includes('leader') && !modes.includes('follower'), modes.join());
          return modes;
        },
      }),
    async waitForWrites(kind = 'acknowledged') {
      const before = await readProgress();
      return await eventually({
        what: `the ledger's count "${kind}" exceeds ${before[kind]}`,
        withinMs: TIMEOUT_MS,
        async check() {
          const progress = await readProgress();
          return progress[kind] > before[kind] ? progress : null;
        },
      });
    },
    readProgress,
    reset: () => request('/reset'),
    storeData: () => request('/store'),
    async verify(members, { allowStandalone = false } = {}) {
      await waitForMembers(members);
      const result: LedgerResult = JSON.parse(await request('/verify'));
      const { acknowledged, lost, verifiedMembers, elections, longestGapMs } = result;
      assert.ok(acknowledged > 0, 'the ledger has written');
      if (!allowStandalone)
        assert.equal(result.standaloneWrites, 0, 'a standalone server acknowledged writes');
      assert.deepEqual({ lost, verifiedMembers }, { lost: 0, verifiedMembers: members });
      assert.ok(!isSplit(result), `the ensemble was split: ${JSON.stringify(result)}`);
      const summary = `${lost} of ${acknowledged} writes lost, elections: ${elections}, longest write gap ${formatSeconds(longestGapMs / 1000)}`;
      return { ...result, summary };
    },
  };
}
