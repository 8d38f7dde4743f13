import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import * as z from 'zod';

const rule = z.object({
  alert: z.string().optional(),
  labels: z.object({ severity: z.string().optional() }).optional(),
});
const ruleFile = z.object({ groups: z.array(z.object({ rules: z.array(rule) })) });

/** Lists the alerts that page, as the shipped rule file defines them. */
export function renderCriticalAlerts(): string {
  const text = readFileSync(new URL('../../prometheus/rules.yaml', import.meta.url), 'utf8');
  const names = ruleFile
    .parse(parse(text))
    .groups.flatMap(({ rules }) => rules)
    .flatMap(({ alert, labels }) => (alert && labels?.severity === 'critical' ? alert : []));
  const links = [...new Set(names)].map((name) => `[${name}](#${name.toLowerCase()})`);
  return `These alerts have the severity \`critical\`: ${links.join(', ')}.\n`;
}
