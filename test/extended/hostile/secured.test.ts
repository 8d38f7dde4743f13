import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { connect } from 'node:tls';
import { member, PEERS, POD, row } from '../../agent/connections/rows.ts';
import { type BuiltProgram, buildProgram } from '../../support/built-program.ts';
import { createCertificateAuthority } from '../../support/certificates.ts';
import { assertWithin } from '../../support/timing.ts';
import { skipWithout } from '../../support/tools.ts';
import { startAgent } from './agent.ts';
import { startClientFlood } from './client-flood.ts';

const PROBES = 8;
/** The response time limit on the separate plaintext health port. */
const MAX_HEALTH_PORT_RESPONSE_MS = 1_000;
/** The response time limit on the TLS port, on which 1,000 other clients each start a handshake. */
const ANSWERED_WITHIN_MS = 5_000;
const LEADER_OF_TWO = [...member(POD, 'leader'), row(`${POD}:2888`, `${PEERS[0]}:41000`)];

let program: BuiltProgram;

before(() => {
  program = buildProgram();
});

/** The time for which a client on a busy node may be descheduled. The flood opens hundreds of connections in it. */
const CLIENT_PAUSE_MS = 300;

/** Sends a request like the kubelet, whose address is not that of the flood. */
async function probeOverTls(port: number): Promise<{ status: number; tookMs: number }> {
  const beganMs = performance.now();
  const socket = connect({
    socket: createConnection({ port, host: '127.0.0.1', localAddress: '127.0.0.2' }),
    rejectUnauthorized: false,
  });
  let text = '';
  socket.setEncoding('latin1').on('error', () => {});
  socket.on('data', (chunk: string) => {
    text += chunk;
  });
  socket.setTimeout(15_000, () => socket.destroy());
  const sendRequest = () =>
    socket.write('GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  socket.once('secureConnect', () => setTimeout(sendRequest, CLIENT_PAUSE_MS));
  await new Promise((resolve) => socket.once('close', resolve));
  return {
    status: Number(/^HTTP\/1\.1 (\d{3})/.exec(text)?.[1] ?? 0),
    tookMs: performance.now() - beganMs,
  };
}

/**
 * The bytes that the clients send: nothing, an incomplete TLS record, or a malformed ClientHello.
 */
const HANDSHAKES: readonly (readonly [string, string])[] = [
  ['1,000 connections that begin no handshake', ''],
  ['1,000 handshakes that are not finished', '\u0016\u0003\u0001\u0002\u0000\u0001\u0000'],
  ['1,000 malformed handshakes', '\u0016\u0003\u0001\u0000\u0005\u0001nonsense'],
];

for (const [name, sends] of HANDSHAKES) {
  test(`health endpoints respond on the TLS port and the health port despite ${name}`, {
    skip: skipWithout('openssl'),
  }, async (t) => {
    const by = createCertificateAuthority(t);
    const { cert, key } = by.issue('server', 'IP:127.0.0.1');
    const config = join(by.folder, 'web.yaml');
    writeFileSync(config, `tls_server_config: {cert_file: ${cert}, key_file: ${key}}\n`);
    const agent = await startAgent(t, program, { more: ['--web-config', config] });
    await startClientFlood(t, agent.port, { many: 1_000, sends, reads: true });
    const took: number[] = [];
    const tookOnHealthPort: number[] = [];
    for (let count = 0; count < PROBES; count += 1) {
      const secured = await probeOverTls(agent.port);
      const apart = await agent.probe('/livez', agent.healthPort);
      assert.deepEqual([secured.status, apart.status], [200, 200]);
      took.push(secured.tookMs);
      tookOnHealthPort.push(apart.tookMs);
    }
    const maxMs = Math.max(...took);
    t.diagnostic(
      `at most ${maxMs.toFixed(0)} ms, peak ${(agent.peakBytes() / 2 ** 20).toFixed(0)} MiB`,
    );
    assert.ok(agent.openFiles() <= 512);
    assertWithin(maxMs, ANSWERED_WITHIN_MS, 'the slowest response over TLS');
    assertWithin(
      Math.max(...tookOnHealthPort),
      MAX_HEALTH_PORT_RESPONSE_MS,
      'the slowest response on the health port',
    );
  });
}

test('a /stop-allowed request keeps waiting while 1,000 hostile clients reconnect', async (t) => {
  const agent = await startAgent(t, program, { rows: LEADER_OF_TWO });
  const beganMs = performance.now();
  const held = agent.probe('/stop-allowed?wait=8s');
  await startClientFlood(t, agent.port, {
    many: 1_000,
    sends: 'GET /stop-allowed HTTP/1.1\r\nX: y',
    reads: true,
  });
  const { status } = await held;
  const heldMs = performance.now() - beganMs;
  assert.equal(status, 503, 'the request must time out');
  assert.ok(heldMs >= 8_000, `${heldMs} ms`);
});
