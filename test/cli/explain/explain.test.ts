import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import express from 'express';
import { readProfileFile } from '../../../src/agent/config/profile-file.ts';
import { METRICS } from '../../../src/agent/http/metrics.ts';
import { FINDING_CODES } from '../../../src/common/problems/findings.ts';
import { OUTAGE_REASONS } from '../../../src/common/problems/outage-reasons.ts';
import { ROLLOUT_RISKS } from '../../../src/common/problems/rollout-risks.ts';
import { dispatchCommand } from '../../../src/dispatch.ts';
import { createRunbookRouter } from '../../../src/page/runbook/router.ts';
import { PROFILES_WITH_LOGS } from '../../../src/systems/logs.ts';
import { STATES } from '../../page/states.ts';
import { buildProgram } from '../../support/built-program.ts';

const ROOT = join(import.meta.dirname, '../../..');
const REMEDY = 'Open http://host/<img src=x> & *renew* [it](x) in `a_b_`.';
const CUSTOM_PROFILE = JSON.stringify({
  ...PROFILES_WITH_LOGS.get('etcd'),
  name: 'own',
  title: 'Own',
  logs: {
    ...PROFILES_WITH_LOGS.get('etcd')?.logs,
    signatures: ['license-expired', 'no-quorum'].map((code) => ({
      code,
      pattern: 'expired',
      title: 'the license has expired',
      cause: 'The server needs a license.',
      remedy: REMEDY,
    })),
  },
});

async function run(argv: readonly string[], columns = '80') {
  const output = { stdout: '', stderr: '' };
  const exitCode = await dispatchCommand(
    argv,
    { COLUMNS: columns },
    {
      hostname: 'zk-0',
      hostsFile: () => null,
      readText: async () => CUSTOM_PROFILE,
      out: (text) => {
        output.stdout += text;
      },
      error: (text) => {
        output.stderr += text;
      },
      stopSignal: () => new Promise(() => {}),
      colour: false,
    },
  );
  return { ...output, exitCode };
}

/** Finds the string literals that the source assigns to a `code` field or a `…_CODE` constant. */
function listCodesInSource(): readonly string[] {
  return readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((path) =>
      /^(?:cli\/(?:diagnose|rollout|scan|shared)|agent\/report|systems(?!.*\/status\/)|serve)\/.*\.ts$/.test(
        path,
      ),
    )
    .map((path) => readFileSync(join(ROOT, 'src', path), 'utf8'))
    .flatMap((text) => text.match(/(?:\bcode:|const (?:code|\w+_CODE) =)[^,;{}]+/g) ?? [])
    .flatMap((assignment) => assignment.match(/(?<=(?:[:?]|\s=)\s+')[a-z][a-z\d-]+(?=')/g) ?? []);
}

const rules = readFileSync(join(ROOT, 'deploy/prometheus/rules.yaml'), 'utf8');
const CODES = new Set([
  ...listCodesInSource(),
  ...FINDING_CODES.map(({ code }) => code),
  ...OUTAGE_REASONS,
  ...ROLLOUT_RISKS,
  ...(rules.match(/(?<=\balert: )\w+/g) ?? []),
  ...[...PROFILES_WITH_LOGS.values()].flatMap(
    ({ logs }) => logs?.signatures.map(({ code }) => code) ?? [],
  ),
]);

test('every code that the source can print is listed and has a wrapped entry', async () => {
  for (const code of ['hung', 'sidecar-failing', 'QuorumLost', 'disk-full']) {
    assert.ok(CODES.has(code), `the search for codes missed ${code}`);
  }
  const index = (await run(['explain'])).stdout;
  for (const code of CODES) {
    assert.ok(index.includes(`  ${code}\n`), `add "### ${code}" to deploy/RUNBOOK.md`);
    const { stdout, exitCode } = await run(['explain', code], '60');
    assert.equal(exitCode, 0, code);
    assert.ok(stdout.startsWith(`${code}\n\n`), code);
    assert.match(stdout, /^(?:Do|See):\s/m, code);
    assert.doesNotMatch(stdout, /\*\*|\]\(|```|<\/|&(?:amp|quot|lt|#39);/, code);
    const tooLong = stdout
      .split('\n')
      .filter((line) => line.length > 60 && /^ {0,3}\S+ /.test(line));
    assert.deepEqual(tooLong, [], code);
  }
});

test('an alert that refers to a finding includes the entry of that finding', async () => {
  const { stdout } = await run(['explain', 'quorumatrisk']);
  assert.match(stdout, /^QuorumAtRisk\n.*\nquorum-at-risk\n.*\nDo: /s);
  assert.doesNotMatch(stdout, /QuorumProbeStale/);
});

test('a cause that a new template repairs includes the steps around that change', async () => {
  const { stdout } = await run(['explain', 'oom-killed'], '200');
  assert.match(stdout, /resources\.limits\.memory.*\n1\. .*OnDelete.*\n4\. .*rollout/s);
});

test('every metric is listed, and has an entry with its help text and its labels', async () => {
  const index = (await run(['explain', 'metrics'])).stdout;
  for (const { name, help, labels } of METRICS) {
    assert.ok(index.includes(`  ${name}\n`), name);
    const text = (await run(['explain', name])).stdout.replace(/\s+/g, ' ');
    assert.ok(text.startsWith(`${name} ${help} `), text);
    assert.ok(text.includes(labels.join(', ')), text);
  }
});

test('every term of the glossary has an entry that no code hides', async () => {
  const terms = (await run(['explain', 'glossary'])).stdout.match(/(?<=^ {2}).+/gm) ?? [];
  assert.deepEqual([terms.at(0), terms.at(-1)], ['ask', 'voter']);
  for (const term of terms) {
    const { stdout } = await run(['explain', term]);
    assert.match(stdout, new RegExp(`^${term}\\n\\n(?:.+\\n)+$`));
  }
  assert.match((await run(['explain', 'gate'])).stdout, /readinessProbe/);
  assert.match((await run(['explain', 'verdict'])).stdout, /deploy\/REFERENCE\.md#checks/);
});

test("a system's entry has its recovery, its logins and its limits", async () => {
  for (const name of PROFILES_WITH_LOGS.keys()) {
    const { stdout } = await run(['explain', name]);
    assert.match(stdout, /^Do: .*^Logins:\n\n- .*^Limits:\n\n- /ms, name);
    assert.doesNotMatch(stdout, /\*\*|\]\(|RUNBOOK\.md/, name);
  }
  assert.match((await run(['explain', 'etcd'])).stdout, /ETCD_ROOT_PASSWORD/);
});

test('systems with the same remedy share one paragraph', async () => {
  const { stdout } = await run(['explain', 'disk-full']);
  const paragraphs = stdout.trim().split('\n\n');
  assert.equal(new Set(paragraphs).size, paragraphs.length);
  assert.match(stdout, /In the log of [^:]+, [^:]+:/);
});

test('an unknown code exits with 2 and suggests a near match', async () => {
  assert.deepEqual(await run(['explain', 'oom-kiled']), {
    stdout: '',
    stderr: 'quorum-probe: unknown code "oom-kiled"; did you mean oom-killed?\n',
    exitCode: 2,
  });
  assert.match((await run(['explain', 'margn'])).stderr, /did you mean margin\?/);
  assert.match((await run(['explain', 'license-expired'])).stderr, /unknown code/);
  assert.equal((await run(['explain', 'hung', 'partition'])).exitCode, 2);
});

test('the text of a custom profile is printed unchanged, after any built-in entry', async () => {
  const own = await run(['explain', 'license-expired', '--profile-file', 'own.yaml']);
  assert.ok(own.stdout.endsWith(`Do: ${REMEDY}\n`), own.stdout);
  const shared = await run(['explain', '--profile-file=own.yaml', 'no-quorum']);
  assert.match(shared.stdout, /\nDo: .*\nIn the log of Own: /s);
});

test('the completion script offers the codes', async () => {
  assert.match((await run(['completion', 'bash'])).stdout, /explain\) words=".* oom-killed /);
});

test('the kubectl plugin runs explain', () => {
  const argv = [join(buildProgram().path, '../kubectl-quorum.js'), 'explain', 'hung'];
  assert.match(
    spawnSync(process.execPath, argv, { cwd: ROOT, encoding: 'utf8' }).stdout,
    /^hung\n/,
  );
});

test('/runbook lists and serves every code, and shows custom text as text', async (t) => {
  const router = createRunbookRouter({
    builtInProfiles: [...PROFILES_WITH_LOGS.values()],
    profile: readProfileFile('own.yaml', CUSTOM_PROFILE),
    getReport: () => STATES.leader.report,
  });
  const server = express().use('/prefix', router).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  const address = server.address();
  assert.ok(typeof address === 'object' && address !== null);
  const url = `http://127.0.0.1:${address.port}/prefix/runbook`;
  const asBrowser = { headers: { accept: 'text/html' } };

  assert.match(await (await fetch(url, { redirect: 'error' })).text(), /\[license-expired\]/);
  const index = await fetch(url, asBrowser);
  assert.equal(index.url, `${url}/`);
  const links = await index.text();
  for (const code of [...CODES, 'license-expired']) {
    assert.ok(links.includes(`href="./${code.toLowerCase()}"`), code);
    assert.ok((await (await fetch(`${url}/${code}`)).text()).startsWith(`### ${code}\n`), code);
  }
  const page = await (await fetch(`${url}/license-expired`, asBrowser)).text();
  assert.ok(page.includes('Open http://host/&lt;img src=x&gt; &amp; *renew* [it](x) in `a_b_`.'));
});
