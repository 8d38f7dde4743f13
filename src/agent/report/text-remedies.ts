/**
 * Converts remedies that arrive as text to steps. The reports of sidecars, saved folders and custom profiles
 * have such text, and this is the only code that reads its words.
 */
import type { LogSignature } from '../../common/model/log-schema.ts';
import { AMBIENT_TUNNEL_PORT, MESH_HINT_BY_KIND } from '../../common/problems/mesh-advice.ts';
import { listRebuildSteps } from '../../common/problems/rebuild.ts';
import { fillInRemedy } from '../../common/problems/remedy.ts';
import { REPLACE_PODS } from '../../common/problems/restart-steps.ts';
import {
  addRequirement,
  createStep,
  type Step,
  type StepAction,
  type Steps,
  VOLUME_REPAIR_HINT,
} from '../../common/problems/steps.ts';

export type Sentences = Readonly<Record<string, string>>;

export interface TextRemedy {
  readonly code: string;
  readonly cause: string;
  readonly remedy: string;
  readonly steps?: Steps | undefined;
}

const CHANGING_COMMAND =
  /\bkubectl (?:-n \S+ )?(?:annotate|apply|create|delete|drain|edit|label|patch|rollout|scale|set)\b|\bquorum-probe (?:inject|rollout)\b/;

export function readSignatureSteps(signature: LogSignature): Steps {
  const { steps, rebuild, remedy } = signature;
  if (steps !== undefined) return steps;
  if (rebuild !== undefined) return readRebuild(rebuild);
  const action = remedy.includes(REPLACE_PODS.text) ? 'change-template' : 'advise';
  return splitText(signature, signature.changesData ? 'edit-files' : action);
}

function readRebuild({
  steps,
  stepsWithoutQuorum,
  ...parts
}: NonNullable<LogSignature['rebuild']>): Steps {
  const discard = (clause: string): Step[] => [
    createStep('discard-data', `Repair only {pod}: ${clause}`),
    VOLUME_REPAIR_HINT,
  ];
  if (steps === undefined) return [...listRebuildSteps(parts), VOLUME_REPAIR_HINT];
  const repair =
    stepsWithoutQuorum === undefined
      ? discard(steps)
      : [
          ...addRequirement('quorum', discard(steps)),
          ...addRequirement('no-quorum', discard(stepsWithoutQuorum)),
        ];
  return listRebuildSteps({ ...parts, repair });
}

/** The first unknown part of the text gets the action, and the later ones continue it. */
export function splitText(
  { cause, remedy }: TextRemedy,
  action: StepAction,
  sentencesByTopic: Sentences = {},
): Step[] {
  const notes = Object.entries({ ...MESH_HINT_BY_KIND, ...sentencesByTopic }).map(([topic, text]) =>
    createStep('note', fillInRemedy(text), { topic }),
  );
  const parts = [REPLACE_PODS, ...notes]
    .reduce<(string | Step)[]>(
      (list, known) =>
        list.flatMap((part) =>
          typeof part === 'string'
            ? part
                .split(known.text)
                .flatMap((text, index) => (index === 0 ? [text] : [known, text]))
            : part,
        ),
      [remedy],
    )
    .filter((part) => typeof part !== 'string' || part.trim() !== '');
  const main = parts.findIndex((part) => typeof part === 'string');
  // Advice that names the tunnel's port already fits an ambient mesh.
  const isAboutPolicies =
    /network ?polic/i.test(`${cause} ${remedy}`) && !remedy.includes(String(AMBIENT_TUNNEL_PORT));
  return parts.map((part, index) =>
    typeof part === 'string'
      ? createStep(index === main ? action : 'note', part.trim(), {
          ...(index === main && isAboutPolicies && { topic: 'NetworkPolicy' }),
          ...(CHANGING_COMMAND.test(part) && { quotesCommand: true }),
        })
      : part,
  );
}
