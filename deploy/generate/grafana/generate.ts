/** `npm run dashboard` writes the Grafana dashboards. Its options override the labels and URLs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatUsage, parseGeneratorArgs, type RuleSettings } from '../prometheus/settings.ts';
import { buildEnsembleDashboard, buildFleetDashboard } from './dashboard.ts';

/** Returns the JSON of each dashboard, by file name. */
export function generateDashboardFiles(settings: RuleSettings): ReadonlyMap<string, string> {
  return new Map([
    ['dashboard.json', buildEnsembleDashboard(settings)],
    ['fleet.json', buildFleetDashboard(settings)],
  ]);
}

function main(args: readonly string[]): void {
  try {
    const { settings, out } = parseGeneratorArgs(args);
    for (const [name, text] of generateDashboardFiles(settings)) {
      writeFileSync(join(out ?? join(import.meta.dirname, '../../grafana'), name), text);
    }
  } catch (error) {
    console.error(
      `${error instanceof Error ? error.message : String(error)}\n${formatUsage('dashboard')}`,
    );
    process.exitCode = 2;
  }
}

if (import.meta.filename === process.argv[1]) main(process.argv.slice(2));
