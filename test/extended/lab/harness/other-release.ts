/**
 * Usage: `other-release.ts older|newer PROBE_PORT LISTEN_PORT PEER_ADDRESS…`. A proxy in front of a
 * probe that rewrites the reports for its peers into the format of another release. The lab's own
 * requests pass unchanged.
 */
import { createServer } from 'node:http';
import type { Report } from '../../../../src/common/model/report.ts';

const [release, probePort, port, ...others] = process.argv.slice(2);

/** Removes the fields that the first release did not have. */
function toOlderReport({ readiness: _, ...report }: Report): unknown {
  const { listing: __, ...scan } = report.scan;
  return { ...report, scan };
}

/** Imitates a future release with unknown values, changed types and extra fields. */
function toNewerReport(report: Report): unknown {
  const { member, role, links, peers, inQuorum: _, ...rest } = report;
  return {
    ...rest,
    schemaVersion: 2,
    member: { ...member, zone: 'a' },
    role: role === 'learner' ? 'follower' : role,
    standing: { kind: role, since: report.at },
    verdict: report.verdict === 'healthy' ? 'thriving' : report.verdict,
    links: links.map(({ peer, ...link }) => ({
      ...link,
      peer: { name: peer },
      state: 'streaming',
    })),
    peers: [...peers.map((peer) => ({ ...peer, weight: 1 })), { name: 'witness', weight: 0 }],
  };
}

createServer((request, response) => {
  const from = request.socket.remoteAddress?.replace('::ffff:', '') ?? '';
  // The imitated releases ignore `?view=peer`.
  const path = request.url?.replace('?view=peer', '');
  fetch(`http://127.0.0.1:${probePort}${path}`)
    .then(async (answer) => {
      const text = await answer.text();
      response.writeHead(answer.status, {
        'Content-Type': answer.headers.get('content-type') ?? 'text/plain',
      });
      const isReport = path === '/api/v1/report' && others.includes(from);
      if (!isReport) return response.end(text);
      const report: Report = JSON.parse(text);
      return response.end(
        JSON.stringify(release === 'older' ? toOlderReport(report) : toNewerReport(report)),
      );
    })
    .catch(() => response.destroy());
}).listen(Number(port), () => console.log('listening'));
