/** `npm run dashboard` writes the Grafana dashboards. Its options override the labels and URLs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandOf, type RuleSettings, usageOf } from '../prometheus/settings.ts';
import { ensembleDashboard, fleetDashboard } from './dashboard.ts';

/** Returns the JSON of each dashboard, by file name. */
export function dashboardFiles(settings: RuleSettings): ReadonlyMap<string, string> {
  return new Map([
    ['dashboard.json', ensembleDashboard(settings)],
    ['fleet.json', fleetDashboard(settings)],
  ]);
}

function main(args: readonly string[]): void {
  try {
    const { settings, out } = commandOf(args);
    for (const [name, text] of dashboardFiles(settings)) {
      writeFileSync(join(out ?? join(import.meta.dirname, '../../grafana'), name), text);
    }
  } catch (error) {
    console.error(
      `${error instanceof Error ? error.message : String(error)}\n${usageOf('dashboard')}`,
    );
    process.exitCode = 2;
  }
}

if (import.meta.filename === process.argv[1]) main(process.argv.slice(2));
