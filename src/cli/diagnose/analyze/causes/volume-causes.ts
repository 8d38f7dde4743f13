/** Finds members that store their data in the same folder. */

import type { Profile } from '../../../../common/model/profile.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { hasTrait } from '../../problems/causes.ts';
import { type CauseContext, createDiagnosedProblem, isFailing } from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

/** Members may share a volume on purpose, for example for backups, so its path must suggest data. */
const DATA_PATH = /data|repositor|^\/(?:var\/lib|bitnami)\//i;

/** Returns true if the remedy writes or moves a member's data. */
export function advisesChangingData(
  { code }: Pick<DiagnosedProblem, 'code'>,
  { logs }: Pick<Profile, 'logs'>,
): boolean {
  const signatures = logs?.signatures.filter((signature) => signature.code === code) ?? [];
  return hasTrait(code, 'changes-files') || signatures.some((one) => one.changesData);
}

/** Reports a volume that several members write to, if one of them fails. */
export function findSharedVolumes({
  members,
  podCauses,
  profile,
}: CauseContext): DiagnosedProblem[] {
  const mounts = members.flatMap((member) =>
    (member.details.volumes ?? []).map((volume) => ({ ...volume, member })),
  );
  const withFileFaults = podCauses
    .filter((cause) => advisesChangingData(cause, profile))
    .flatMap((cause) => cause.members);
  const shared = [...Map.groupBy(mounts, ({ source }) => source).values()].find(
    (group) =>
      new Set(group.map(({ member }) => member)).size > 1 &&
      group.some(
        ({ member, path }) =>
          isFailing(member, members) &&
          (DATA_PATH.test(path) ||
            // Without a volume of its own, the member can keep its files only on this one.
            (withFileFaults.includes(member.name) && member.details.volumes?.length === 1)),
      ),
  );
  const [first] = shared ?? [];
  if (shared === undefined || first === undefined) return [];
  const names = [...new Set(shared.map(({ member }) => member.name))];
  return [
    createDiagnosedProblem({
      code: 'shared-volume',
      certainty: 'suspected',
      members: names,
      headline: `${joinWithAnd(names)} share one volume at ${first.path}`,
      summary: `${joinWithAnd(names)} write to ${first.source}.`,
      cause:
        "Servers on one data directory read the same identity and overwrite each other's files.",
      steps: listCauseSteps('shared-volume'),
      evidence: shared.map(({ member, source, path }) => `${member.name}: ${path} is ${source}`),
    }),
  ];
}
