import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { readCurlExamples, readPortForwardCommand } from './manual.ts';
import { openShell } from './shell.ts';

/** The counts can be five seconds old. */
const TIMEOUT_MS = 60_000;

/** Runs the README's port-forward and `curl` commands for a follower, and compares their output. */
export async function expectReadmeOutput(namespace: string, follower: string): Promise<void> {
  const shell = await openShell(namespace);
  const line = readPortForwardCommand();
  // With `:4888`, kubectl chooses a free local port.
  const forward = shell.start(`exec ${line.replace('zookeeper-0 4888', `${follower} :4888`)}`);
  try {
    const announcement = await forward.nextLine();
    const address = /127\.0\.0\.1:\d+/.exec(announcement)?.[0];
    assert.ok(address !== undefined, announcement);
    const examples = readCurlExamples();
    assert.ok(examples.length > 0, 'the README has no curl command');
    for (const { command, output } of examples) {
      const adapted = `export no_proxy=127.0.0.1; ${command.replace('localhost:4888', address)}`;
      await eventually({
        what: `${command} prints what the README shows`,
        withinMs: TIMEOUT_MS,
        async check() {
          assert.equal((await shell.run(adapted)).trimEnd(), output);
          return true;
        },
      });
    }
  } finally {
    await forward.stop();
  }
}
