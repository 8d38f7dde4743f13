/**
 * A note describes a risk, and becomes a cause if its effect is present. Other finders do that for
 * `service-hides-unready` (dns-causes.ts), `pods-outdated` (change-causes.ts) and `keepalive-off`
 * (`half-open` in network-causes.ts). `slow-elections` stays a note, because a denied port has the same effect.
 */
import type { CauseContext } from './evaluate-member.ts';
import { collectMembers } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

type EffectTest = (context: CauseContext, note: DiagnosedProblem) => boolean;

const hasLostNodes: EffectTest = ({ podCauses }, note) => {
  const lost = collectMembers(podCauses.filter(({ code }) => code === 'node-not-ready'));
  return note.members.every((name) => lost.has(name));
};

const areSeveralTerminating: EffectTest = ({ members }) =>
  members.filter(({ details, isSurplus }) => details.isTerminating && !isSurplus).length > 1;

/** Each test applies to an ensemble without a quorum. */
const EFFECTS: ReadonlyMap<string, EffectTest> = new Map([
  ['quorum-on-one-node', hasLostNodes],
  ['quorum-in-one-zone', hasLostNodes],
  ['no-disruption-budget', areSeveralTerminating],
]);

export function promoteNotes(
  notes: readonly DiagnosedProblem[],
  context: CauseContext,
): DiagnosedProblem[] {
  if (context.hasQuorum) return [];
  return notes
    .filter((note) => EFFECTS.get(note.code)?.(context, note))
    .map((note) => ({ ...note, severity: 'warning', certainty: 'suspected' }));
}
