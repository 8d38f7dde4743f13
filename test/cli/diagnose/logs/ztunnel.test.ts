/** Replays logs of ztunnel 1.30.3. Each file is named after the injected fault. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { diagnoseLogFile } from '../../../../src/cli/diagnose/explain-log.ts';
import { createLogAnalyzer } from '../../../../src/cli/diagnose/logs/analyzer.ts';
import { ZOOKEEPER_LOG_RULES } from '../../../../src/systems/zookeeper/logs.ts';
import { LOG_FIXTURES } from '../fake-cluster.ts';

for (const [name, ...codes] of [
  ['healthy'],
  ['deny-2888-caller', 'tunnel-policy-rejection'],
  ['deny-2888-receiver', 'tunnel-policy-rejection'],
  ['deny-3888', 'tunnel-policy-rejection'],
  ['deny-4888', 'tunnel-sidecar-port-denied'],
  ['loopback-bound', 'tunnel-port-closed'],
  ['partition', 'tunnel-unreachable'],
  ['peer-ztunnel-frozen', 'tunnel-ping-timeout'],
  ['peer-ztunnel-killed', 'tunnel-peer-down'],
  ['policy-change', 'tunnel-policy-changed'],
  ['slow-election', 'tunnel-election-race'],
  ['ztunnel-replaced', 'tunnel-drained'],
]) {
  test(`--log explains the ztunnel log ${name}`, async () => {
    const path = join(LOG_FIXTURES, `../ztunnel-logs/${name}.txt`);
    const { causes, summary, health } = await diagnoseLogFile(path, null);
    assert.deepEqual(
      causes.filter(({ severity }) => severity !== 'info').map(({ code }) => code),
      codes,
    );
    assert.equal(health === 'unknown', name === 'healthy' || name === 'deny-4888');
    assert.doesNotMatch(summary, /no INFO/);
  });
}

// These lines are modelled on LearnerHandler.run.
test("a test connection is no error in the leader's log, but another exception is", () => {
  for (const [exception, isReported] of [
    ['java.io.EOFException: null', false],
    ['java.net.SocketException: Connection reset', false],
    ['java.net.SocketException: Socket is closed', false],
    ['javax.net.ssl.SSLHandshakeException: Remote host terminated the handshake', true],
    ['java.io.IOException: Unreasonable length = 2000000', true],
  ] as const) {
    for (const start of ['INFO Peer state changed: leading - broadcast', 'INFO Snapshotting']) {
      const analyzer = createLogAnalyzer(ZOOKEEPER_LOG_RULES);
      analyzer.push(start);
      analyzer.push('ERROR Unexpected exception in LearnerHandler: ');
      analyzer.push(exception);
      analyzer.push('WARN ******* GOODBYE /10.63.1.11:40122 ********');
      const { match, unrecognized, notable } = analyzer.getResult();
      assert.equal((match ?? unrecognized ?? notable) !== undefined, isReported, exception);
    }
  }
});
