import type { Report } from '../../common/model/report.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { formatCount } from '../text.ts';
import type { PageState } from '../view.ts';
import { drawEnsembleGraph } from './graph.ts';

/**
 * Renders the Quorum section of the status page: a graph of the members, the numbers of working and
 * required voters, and the status of the server in this pod.
 */
export function renderQuorum(state: PageState): Markup {
  const { report } = state;
  const { size, inQuorum, spare } = report.ensemble;
  const isLowerBound = inQuorum !== null && hasUnknownVoters(report);
  const facts = {
    Voters: `${size ?? 'unknown'}${report.quorum.source === 'server' ? ' (from the server)' : ''}`,
    Working: isLowerBound ? `at least ${inQuorum}` : inQuorum,
    Majority: report.quorum.majority,
    Tolerates: spare === null ? null : formatCount(spare, 'failure'),
    'Server status': describeServer(report),
    Mesh: describeMesh(report),
  };
  const items = Object.entries(facts).flatMap(([label, value]) =>
    value === null ? [] : [markup`<div><dt>${label}</dt><dd>${value}</dd></div>`],
  );
  return markup`<h2>Quorum</h2>${drawEnsembleGraph(state)}<dl class="facts">${items}</dl>${isLowerBound && report.role === 'learner' ? FOLLOWER_NOTE : EMPTY_MARKUP}`;
}

const FOLLOWER_NOTE = markup`<p class="legend">A follower cannot count the other followers. The leader's page shows how many voters work.</p>`;

/** Voters that no source names have no entry, so the size is compared too. */
function hasUnknownVoters({ ensemble: { voters, size } }: Report): boolean {
  return voters.some(({ state }) => state === 'unknown') || size === null || voters.length < size;
}

function describeServer({ asked: { server, srvr } }: Report): string | null {
  if (!server) return null;
  const status = [server.state.replace('-', ' '), server.role, srvr?.version]
    .filter(Boolean)
    .join(', ');
  const detail = server.reason ?? server.warning;
  return detail === null ? status : `${status} (${detail})`;
}

function describeMesh({ mesh: { kind, inbound } }: Report): string | null {
  if (kind === 'none' || kind === 'unknown') return null;
  return inbound === 'unknown' ? kind : `${kind}, ${inbound} delivery`;
}
