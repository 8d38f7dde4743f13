import { isQuorum, type VoterList } from '../../../../agent/quorum/ensemble/voter-list.ts';
import { needsMajority } from '../../../../common/model/profile.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { type AnalysisContext, createDiagnosedProblem } from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

const FAILURE_DOMAINS = [
  {
    kind: 'node',
    code: 'quorum-on-one-node',
    steps: listCauseSteps('quorum-on-one-node'),
  },
  {
    kind: 'zone',
    code: 'quorum-in-one-zone',
    steps: listCauseSteps('quorum-in-one-zone'),
  },
] as const;

/** Notes each node and zone whose failure would end the quorum even if all other voters worked. */
export function findPlacementRisks({
  members,
  profile,
  voterList,
}: AnalysisContext): DiagnosedProblem[] {
  if (voterList === null || !needsMajority(profile.quorum)) return [];
  const voters = members.filter(({ name }) => voterList.voters.includes(name));
  const size = voterList.voters.length + voterList.unnamed;
  return FAILURE_DOMAINS.flatMap(({ kind, code, steps }) =>
    [...Map.groupBy(voters, (member) => member[kind] ?? null)].flatMap(([domain, group]) => {
      const names = group.map(({ name }) => name);
      // No placement helps if the quorum cannot do without a single one of these voters.
      const isAvoidable = names.every((name) => survivesLoss(voterList, [name]));
      if (domain === null || !isAvoidable || survivesLoss(voterList, names)) return [];
      return createDiagnosedProblem({
        code,
        members: names,
        headline: `a failure of ${kind} ${domain} would end the quorum`,
        summary: `A failure of ${kind} ${domain} would end the quorum, because it holds ${names.length} of ${size} voters (${joinWithAnd(names)}).`,
        cause: `The scheduler has placed too many voters in one ${kind}.`,
        steps,
        evidence: names.map((name) => `${name}: ${kind} ${domain}`),
      });
    }),
  );
}

function survivesLoss(list: VoterList, lost: readonly string[]): boolean {
  const names = new Set(list.voters.filter((name) => !lost.includes(name)));
  return isQuorum(list, { names, unnamed: list.unnamed });
}
