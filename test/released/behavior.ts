/** Records what a release reports about healthy and broken members, as codes, fields and statuses. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Report } from '../../src/model/report.ts';
import { CAPTURES } from '../support/captures.ts';
import { eventually } from '../support/eventually.ts';
import { freePort } from '../support/free-port.ts';
import { type Contract, describeFields } from './contract.ts';
import { readListings } from './listings.ts';
import { type Release, type RunningProbe, runRelease, startProbe } from './program.ts';

/** The addresses of pods 0, 1 and 2 in the captures. */
const ADDRESSES = ['10.96.8.10', '10.96.6.11', '10.96.7.10'];
const MEMBERS = {
  follower: 'none-basic/healthy/0',
  leader: 'none-basic/healthy/2',
  'both peers dead': 'none-basic/two-down-12/0',
  'isolated follower': 'none-cut-follower/cut-late/0',
  'mesh delivers to loopback': 'loopback-podip/16s/0',
};
const TIMEOUT_MS = 60_000;

export async function readBehavior(release: Release): Promise<Contract> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-behavior-'));
  try {
    const [streams, members, listings] = await Promise.all([
      readStreams(release, folder),
      mapValues(MEMBERS, (capture) => serveMember(release, capture)),
      mapValues(readListings(), (listing) => scanListing(release, listing)),
    ]);
    return { streams, members, listings, ensemble: await serveEnsemble(release, folder) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function mapValues(
  inputs: Readonly<Record<string, string>>,
  read: (input: string) => Promise<Contract>,
): Promise<Contract> {
  const results: Record<string, Contract> = {};
  for (const [name, input] of Object.entries(inputs)) results[name] = await read(input);
  return results;
}

function describeReport({
  role,
  ready,
  inQuorum,
  verdict,
  findings,
}: Report): Record<string, Contract> {
  return {
    role,
    verdict,
    ready: String(ready),
    inQuorum: String(inQuorum),
    findings: findings
      .filter(({ severity }) => severity !== 'info')
      .map(({ code, severity }) => `${code} ${severity}`)
      .join('|'),
  };
}

async function scanListing(release: Release, input: string): Promise<Contract> {
  const argv = ['scan', '--input=-', '--ensemble-size=3', '--json'];
  const { status, stdout } = await runRelease(release, argv, { input });
  return { exit: String(status), ...(stdout === '' ? {} : describeReport(JSON.parse(stdout))) };
}

async function fetchJson({ get }: RunningProbe, path: string) {
  const response = await get(path, { headers: { accept: 'application/json' } });
  return JSON.parse(await response.text());
}

function waitForReport(
  probe: RunningProbe,
  condition: (report: Report) => boolean,
): Promise<Report> {
  return eventually({
    what: `a report with ${condition}`,
    withinMs: TIMEOUT_MS,
    async check() {
      const report: Report = await fetchJson(probe, '/api/v1/report');
      return condition(report) ? report : null;
    },
  });
}

/** Waits for the end of the start-up period, in which a sidecar with `--ask` holds every stop. */
function waitForStopDecisions({ get }: RunningProbe): Promise<true> {
  return eventually({
    what: 'a stop decision that is based on observations',
    withinMs: TIMEOUT_MS,
    async check() {
      const response = await get('/stop-allowed');
      return (await response.text()).includes('has just started') ? null : true;
    },
  });
}

async function readStatuses({ get }: RunningProbe): Promise<Contract> {
  const statuses: Record<string, string> = {};
  for (const path of [
    '/livez',
    '/readyz',
    '/healthz',
    '/stop-allowed',
    '/stop-allowed?wait=soon',
    '/api/v1/ensemble',
  ]) {
    const response = await get(path);
    await response.text();
    statuses[path] = String(response.status);
  }
  return statuses;
}

async function serveMember(release: Release, capture: string): Promise<Contract> {
  const probe = await startProbe(release, [
    `--proc=${join(CAPTURES, 'zookeeper', capture)}`,
    `--pod-ip=${ADDRESSES[Number(capture.at(-1))]}`,
    `--members=${ADDRESSES.join(',')}`,
  ]);
  try {
    const report = await waitForReport(probe, ({ role }) => role !== 'unknown');
    const statuses = await readStatuses(probe);
    const health = describeFields(await fetchJson(probe, '/healthz'));
    const metrics = await (await probe.get('/metrics')).text();
    const critical = metrics.matchAll(
      /^quorum_probe_finding\{code="(.+)",severity="critical"\} 1$/gm,
    );
    probe.kill('SIGTERM');
    await probe.log.ended();
    const warnings = probe.log.lines.filter(({ level, kind }) => level === 'warn' && kind);
    return {
      ...describeReport(report),
      statuses,
      health,
      criticalMetrics: [...critical].map(([, code]) => code).join('|'),
      loggedWarnings: [...new Set(warnings.map(({ kind }) => kind))].join('|'),
    };
  } finally {
    probe.kill('SIGKILL');
  }
}

/** Replaces the socket tables in `target` atomically, because a probe may be reading them. */
function copyCapture(capture: string, target: string, edit = (table: string) => table): void {
  mkdirSync(join(target, 'net'), { recursive: true });
  for (const file of ['net/tcp', 'net/tcp6']) {
    const draft = join(target, 'draft');
    writeFileSync(draft, edit(readFileSync(join(CAPTURES, 'zookeeper', capture, file), 'utf8')));
    renameSync(draft, join(target, file));
  }
}

/** Records the events of both streams while a follower loses its quorum. */
async function readStreams(release: Release, folder: string): Promise<Contract> {
  copyCapture(MEMBERS.follower, folder);
  const probe = await startProbe(release, [
    `--proc=${folder}`,
    `--pod-ip=${ADDRESSES[0]}`,
    '--ensemble-size=3',
    '--scan-max-interval=1s',
  ]);
  try {
    await waitForReport(probe, ({ ready }) => ready);
    const init = {
      headers: { accept: 'text/event-stream' },
      signal: AbortSignal.timeout(TIMEOUT_MS),
    };
    const page = await probe.get('/api/v1/stream', init);
    const transitions = await probe.get('/api/v1/events', init);
    copyCapture(MEMBERS['both peers dead'], folder);
    return {
      '/api/v1/events': await readEvents(transitions, /"kind":"ready".*\n\n/),
      // Every kind of event has been sent by the time that a heartbeat is repeated.
      '/api/v1/stream': await readEvents(page, /event: (beat|alive)\n.*event: \1\n/s),
    };
  } finally {
    probe.kill('SIGKILL');
  }
}

/** Reads a stream until it matches `end`, and returns the fields of the first event of each name. */
async function readEvents({ body }: Response, end: RegExp): Promise<Contract> {
  let received = '';
  for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    received += chunk;
    if (end.test(received)) break;
  }
  const events: Record<string, Contract> = {};
  for (const [, name = '', data = ''] of received.matchAll(/^event: (.+)\ndata: (.+)\n/gm)) {
    events[name] ??= describeFields(JSON.parse(data));
  }
  return events;
}

/** Runs three probes that query each other. Their captures move from 10.96/16 to 127.96/16. */
async function serveEnsemble(release: Release, folder: string): Promise<Contract> {
  const hosts = ADDRESSES.map((address) => address.replace(/^10/, '127'));
  const port = await freePort();
  // The stop decision tests the election ports, so they move from 3888 to a port that is really open.
  const electionPort = await freePort();
  const electionHex = electionPort.toString(16).toUpperCase().padStart(4, '0');
  const listeners = hosts.map((host) =>
    createServer((socket) => socket.destroy()).listen(electionPort, host),
  );
  const probes: RunningProbe[] = [];
  const setCapture = (pod: number, moment: string): void =>
    copyCapture(`none-basic/${moment}/${pod}`, join(folder, String(pod)), (table) =>
      table.replaceAll('600A:', '607F:').replaceAll(':0F30 ', `:${electionHex} `),
    );
  try {
    await Promise.all(listeners.map((listener) => once(listener, 'listening')));
    for (const [pod, host] of hosts.entries()) {
      setCapture(pod, 'healthy');
      const args = [
        `--proc=${join(folder, String(pod))}`,
        `--pod-ip=${host}`,
        `--members=${hosts.join(',')}`,
        `--ports=election=${electionPort}`,
        '--ask=peers',
        '--scan-max-interval=1s',
      ];
      probes.push(await startProbe(release, args, { host, port }));
    }
    const healthy = await describeEnsemble(probes, 2);
    for (const pod of hosts.keys()) setCapture(pod, 'follower-down-3s');
    return { healthy, 'one follower dead': await describeEnsemble(probes, 1) };
  } finally {
    for (const { kill } of probes) kill('SIGKILL');
    for (const listener of listeners) listener.close();
  }
}

/** Describes the leader's view once its sockets and its peers' probes show that many followers. */
async function describeEnsemble(
  [, , leader]: readonly RunningProbe[],
  followers: number,
): Promise<Contract> {
  assert.ok(leader);
  await waitForReport(
    leader,
    ({ quorum, asked }) =>
      quorum.votes === followers + 1 &&
      asked.peers?.filter(({ ready }) => ready).length === followers,
  );
  await waitForStopDecisions(leader);
  const document = await fetchJson(leader, '/api/v1/ensemble');
  return {
    verdict: document.verdict,
    inQuorum: String(document.inQuorum),
    spare: String(document.spare),
    statuses: await readStatuses(leader),
    fields: describeFields(document),
  };
}
