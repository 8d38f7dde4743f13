import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  countUnreadBytes,
  detectTcpStall,
  getLinkState,
} from '../../../src/agent/connections/stall.ts';
import { read } from '../../cli/scan/listings/reading.ts';
import { row } from './rows.ts';

const idle = row('10.0.0.1:40000', '10.0.0.3:2888', 1000, { timer: 'keepalive' });

test('two unanswered keepalive probes are a stall, but one is not', () => {
  assert.equal(getLinkState(idle), 'up');
  assert.equal(getLinkState({ ...idle, unansweredProbes: 1 }), 'up');
  assert.equal(getLinkState({ ...idle, unansweredProbes: 2 }), 'stalled');
  assert.equal(detectTcpStall({ ...idle, unansweredProbes: 2 }), 'retransmission');
});

test('unanswered keepalive probes are read from the timers of ss and netstat', () => {
  for (const line of [
    'ESTAB 0 0 10.0.0.1:40000 10.0.0.3:2888 timer:(keepalive,45sec,4)',
    'tcp 0 0 10.0.0.1:40000 10.0.0.3:2888 ESTABLISHED keepalive (45.10/0/4)',
  ]) {
    const [socket] = read(line).sockets;
    assert.ok(socket);
    assert.equal(socket.unansweredProbes, 4, line);
    assert.equal(getLinkState(socket), 'stalled', line);
  }
});

test('a FIN does not count as an unread byte', () => {
  // A hashicorp/raft server left this pooled connection after its peer exited.
  const line = 'CLOSE-WAIT 1 0 10.96.6.11:54396 10.96.7.10:8300 timer:(keepalive,12sec,0)';
  const [closed] = read(line).sockets;
  assert.ok(closed);
  assert.equal(countUnreadBytes(closed), 0);
  assert.equal(countUnreadBytes({ ...closed, rxQueueBytes: 58 }), 57);
  assert.equal(countUnreadBytes({ ...idle, rxQueueBytes: 1 }), 1);
});
