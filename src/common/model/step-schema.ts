import * as z from 'zod';
import { STEP_ACTIONS, STEP_REQUIREMENTS } from '../problems/steps.ts';

const text = z.string('must be a string').trim().min(1, 'must not be empty').max(2_000);

const MAX_STEPS = 32;
const MAX_COMMANDS = 32;

/** The steps of a remedy before `selectSteps` has fitted them to a state, as profiles, reports and saved folders have them. */
export const stepsSchema = z
  .array(
    z.strictObject(
      {
        text: text.describe(
          'The sentences of the step. In a profile, {pod} stands for the member to repair, and {pods} for all members with the problem.',
        ),
        action: z
          .enum(STEP_ACTIONS)
          .describe(
            'The kind of step, which determines its effect and the steps that accompany it.',
          ),
        commands: z
          .array(text)
          .max(MAX_COMMANDS)
          .optional()
          .describe(
            "The shell commands of the step. In a profile, {target} stands for the StatefulSet and its namespace, {container} for the server's container, and {number} for the last number in the matched log line.",
          ),
        requires: z
          .array(z.enum(STEP_REQUIREMENTS))
          .max(STEP_REQUIREMENTS.length)
          .optional()
          .describe('The conditions without which the step is left out.'),
        topic: text
          .optional()
          .describe(
            'The kind of Kubernetes resource or the outage reason to which the step applies.',
          ),
      },
      'must be a mapping with the keys text and action',
    ),
  )
  .min(1, 'must not be empty')
  .max(MAX_STEPS);
