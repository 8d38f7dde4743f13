import { CAUSE_REMEDIES } from '../../../src/cli/diagnose/problems/cause-remedies.ts';
import { FINDING_REMEDIES, FINDING_STEPS } from '../../../src/common/problems/finding-remedies.ts';
import { OUTAGE_REMEDIES } from '../../../src/common/problems/outage-reasons.ts';
import { formatPolicyCommand } from '../../../src/common/problems/policy-command.ts';
import { REFUSAL_REMEDIES } from '../../../src/common/problems/refusal-remedies.ts';
import { type RemedyValues, replacePlaceholders } from '../../../src/common/problems/remedy.ts';
import { createStep, type Steps } from '../../../src/common/problems/steps.ts';
import { TEMPLATE_ANCHOR } from '../../../src/page/runbook/lookup.ts';
import { renderRemedyMarkdown } from '../../../src/page/runbook/steps-markdown.ts';
import { PROFILES, SYSTEM_OUTAGE_REMEDIES } from '../../../src/systems/index.ts';

/** The remedies that the program prints, by the heading of their entry in the runbook. */
const REMEDIES: Readonly<Record<string, string | Steps>> = {
  ...OUTAGE_REMEDIES,
  ...SYSTEM_OUTAGE_REMEDIES,
  'connections-refused': FINDING_REMEDIES['server-rejects-connections'],
  ...FINDING_REMEDIES,
  ...FINDING_STEPS,
  ...CAUSE_REMEDIES,
  ...REFUSAL_REMEDIES,
};

const zookeeperAdvice = PROFILES.get('zookeeper')?.advice;

/** The runbook's wording for the placeholders that a reader could not fill in. */
const RUNBOOK_VALUES: RemedyValues = {
  CONNECTION_LIMIT: '`maxClientCnxns`',
  DISCARD_DATA: `follow [the system's own procedure](#systems) or, for ZooKeeper, ${zookeeperAdvice?.discardData}`,
  ENABLE_KEEPALIVE: zookeeperAdvice?.keepalive ?? null,
  EVICTIONS: 'the number in the message',
  PEER_PORTS: 'peer ports',
  PORT_NAME: 'client port',
  RESTART_COMMAND: 'quorum-probe rollout statefulset/NAME --restart',
  REJOIN_PRIMARY: PROFILES.get('redis-sentinel')?.advice.rejoinPrimary ?? null,
  STATS_COMMAND: 'the last command below',
  UPDATE_COMMAND: formatPolicyCommand('OPTIONS'),
};

function renderRemedy(remedy: string): string {
  return replacePlaceholders(remedy, RUNBOOK_VALUES)
    .replace(/deploy\/(\w+\.md)(#[\w-]+)?/g, '[$1]($1$2)')
    .replace(/(?<=runbook section )Quorum\w+/g, (alert) => `[${alert}](#${alert.toLowerCase()})`);
}

function renderStepsAround(change: string): string {
  return renderRemedyMarkdown([createStep('change-template', change)], '', renderRemedy);
}

/** Renders the steps that surround every change of the pod template. */
export function renderTemplateSteps(): string {
  return `${renderStepsAround('Make the change that the remedy names.')}\n`;
}

/** A remedy that only changes the pod template links to the surrounding steps, which `loadRunbook` adds to its entry again. */
function renderEntryRemedy(steps: Steps, code: string): string {
  const markdown = renderRemedyMarkdown(steps, code, renderRemedy);
  const change = steps.find(({ action }) => action === 'change-template')?.text;
  return change !== undefined && markdown === renderStepsAround(change)
    ? `**Do:** Follow [Changing the pod template](#${TEMPLATE_ANCHOR}), with this change: ${renderRemedy(change)}`
    : markdown;
}

/** Writes each remedy into the line of its runbook entry that starts with "**Do:**" and the list below it, and keeps all other lines. */
export function replaceRemedies(runbook: string, remedies = REMEDIES): string {
  const lines = runbook.split('\n');
  for (const [code, remedy] of Object.entries(remedies)) {
    const heading = lines.indexOf(`### ${code}`);
    const next = lines.findIndex((line, index) => index > heading && /^(?:##|\*\*Do:)/.test(line));
    if (heading < 0 || !lines[next]?.startsWith('**Do:**'))
      throw new Error(
        `RUNBOOK.md needs an entry "### ${code}" with a line that starts with "**Do:**"`,
      );
    const steps = typeof remedy === 'string' ? [createStep('check', remedy)] : remedy;
    const withCommands = steps.map((step) => ({
      ...step,
      commands: step.commands?.map((one) => replacePlaceholders(one, RUNBOOK_VALUES)),
    }));
    const end = lines.findIndex((line, index) => index > next && !/^(?:\d+\. | {3})/.test(line));
    const rendered = renderEntryRemedy(withCommands, code).split('\n');
    // A sentence directly below a list would continue its last item.
    const gap = rendered.length > 1 && lines[end] !== '' ? [''] : [];
    lines.splice(next, (end < 0 ? lines.length : end) - next, ...rendered, ...gap);
  }
  return lines.join('\n');
}

/** Lists the sentences that the systems' profiles add to the remedy for a rejected login. */
export function renderLoginAdvice(): string {
  return [...PROFILES.values()]
    .filter(({ advice }) => advice.rejectedLogin !== undefined)
    .map(({ title, advice }) => `- **${title}:** ${advice.rejectedLogin}\n`)
    .join('');
}
