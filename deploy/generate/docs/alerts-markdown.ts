import { stringify } from 'yaml';
import { buildPageRoute } from '../prometheus/alertmanager.ts';
import { buildAlerts } from '../prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../prometheus/settings.ts';

/** Lists the alerts that page. */
export function renderCriticalAlerts(): string {
  const names = buildAlerts(DEFAULT_SETTINGS)
    .filter(({ severity }) => severity === 'critical')
    .map(({ name }) => name);
  const links = [...new Set(names)].map((name) => `[${name}](#${name.toLowerCase()})`);
  return `These alerts have the severity \`critical\`: ${links.join(', ')}.\n`;
}

export function renderPageRoute(): string {
  const yaml = stringify([buildPageRoute(DEFAULT_SETTINGS)], { lineWidth: 0 });
  return `\`\`\`yaml\n${yaml}\`\`\`\n`;
}
