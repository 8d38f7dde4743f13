import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const FIXTURES = join(import.meta.dirname, '../fixtures');

/**
 * The temporary folder with the /proc captures of real ensembles. For example,
 * `zookeeper/none-basic/healthy/0` holds one pod's `net/tcp` and its server's status (`srvr` or
 * `says`). Each fixture is one text archive in which a line such as `== 0/net/tcp` starts a file.
 * test/run.ts unpacks the archives once for all test processes, so tests must not modify the folder.
 */
export const CAPTURES = process.env['QUORUM_TEST_CAPTURES'] ?? unpackCaptures();

function unpackCaptures(): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-captures-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  for (const system of ['zookeeper', 'others', 'ambient']) {
    const texts = readdirSync(join(FIXTURES, system), { recursive: true, encoding: 'utf8' });
    for (const text of texts.filter((path) => path.endsWith('.txt'))) {
      const moment = join(folder, system, text.replace(/\.txt$/, ''));
      const [, ...parts] = readFileSync(join(FIXTURES, system, text), 'latin1').split(
        /^== (.+)\n/m,
      );
      for (let at = 0; at < parts.length; at += 2) {
        const path = join(moment, parts[at] ?? '');
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, parts[at + 1] ?? '', 'latin1');
      }
    }
  }
  return folder;
}
