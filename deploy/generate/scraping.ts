/**
 * `npm run scraping` copies the monitoring files into the Helm chart. The chart needs copies because npm
 * packages omit symlinks.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateDashboardFiles } from './grafana/generate.ts';
import { generateRuleFiles } from './prometheus/generate.ts';
import { DEFAULT_SETTINGS } from './prometheus/settings.ts';

const SCRAPE_FILES = ['podmonitor.yaml', 'scrape-config.yaml'];

/** The chart replaces this URL with the value `rules.runbookUrl`, or removes the links that contain it. */
const RUNBOOK_PLACEHOLDER = 'https://quorum-probe.example.com/RUNBOOK.md';

/** Returns the contents of `chart/files`, by file name. */
export function generateChartFiles(): ReadonlyMap<string, string> {
  const settings = { ...DEFAULT_SETTINGS, runbookUrl: RUNBOOK_PLACEHOLDER };
  return new Map([
    ...generateDashboardFiles(settings),
    ...[...generateRuleFiles(settings)].filter(([name]) => name === 'rules.yaml'),
    ...SCRAPE_FILES.map((name) => [name, readScrapeFile(name)] as const),
  ]);
}

function readScrapeFile(name: string): string {
  return readFileSync(join(import.meta.dirname, '../prometheus', name), 'utf8');
}

if (import.meta.filename === process.argv[1]) {
  for (const [name, text] of generateChartFiles()) {
    writeFileSync(join(import.meta.dirname, '../chart/files', name), text);
  }
}
