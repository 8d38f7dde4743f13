import type { Report } from '../../../src/common/model/report.ts';

/** The report fields that must not depend on the socket source. */
export type ComparableReport = ReturnType<typeof toComparableReport>;

/** The stable results of both sources. */
export interface Step {
  readonly step: string;
  readonly proc: ComparableReport;
  readonly netlink: ComparableReport;
}

export function toComparableReport({
  role,
  ready,
  verdict,
  quorum,
  checks,
  findings,
  ports,
  links,
  peers,
}: Report) {
  return {
    ...{ role, ready, verdict, quorum },
    checks: checks.map(({ name, status }) => `${name} ${status}`),
    findings: findings.map(({ code, certainty }) => `${code} ${certainty}`),
    ports: ports.map(({ port, listener, links: { inbound, outbound, stalled, connecting } }) => ({
      ...{ port, inbound, outbound, stalled, connecting },
      listener: listener === null ? null : [listener.reach, ...listener.addresses],
    })),
    links: links
      .map(({ direction, port, peer, state }) => `${direction} ${port} ${peer} ${state}`)
      .sort(),
    peers: peers.map(({ name, status }) => `${name} ${status}`),
  };
}
