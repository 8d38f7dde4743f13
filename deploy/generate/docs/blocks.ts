import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { renderCriticalAlerts, renderPageRoute } from './alerts-markdown.ts';
import { renderFindings } from './findings-markdown.ts';
import { renderListingFormats } from './listings-markdown.ts';
import { renderMetrics } from './metrics-markdown.ts';
import { renderCommands, renderOptions } from './options-markdown.ts';
import { renderLoginAdvice, renderTemplateSteps } from './remedies-markdown.ts';
import { renderMonitoringContainer, renderReadinessFields } from './statefulset-markdown.ts';
import {
  renderDistributions,
  renderNotesOfSystems,
  renderOperators,
  renderSystems,
  renderSystemsWithoutQuorum,
} from './systems-markdown.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** A generated section of a manual, between `<!-- begin NAME -->` and `<!-- end NAME -->`. */
export interface GeneratedBlock {
  /** The page's path in the repository. */
  readonly page: string;
  readonly name: string;
  readonly text: string;
}

export const GENERATED_BLOCKS: readonly GeneratedBlock[] = [
  { page: 'README.md', name: 'monitoring-container', text: renderMonitoringContainer() },
  { page: 'README.md', name: 'statefulset', text: renderReadinessFields() },
  { page: 'deploy/MONITORING.md', name: 'page-route', text: renderPageRoute() },
  { page: 'deploy/PROFILES.md', name: 'systems', text: renderSystems() },
  { page: 'deploy/PROFILES.md', name: 'distributions', text: renderDistributions() },
  { page: 'deploy/PROFILES.md', name: 'notes', text: renderNotesOfSystems() },
  { page: 'deploy/RECIPES.md', name: 'operators', text: renderOperators() },
  { page: 'deploy/CLI.md', name: 'listings', text: renderListingFormats() },
  { page: 'deploy/REFERENCE.md', name: 'options', text: renderOptions() },
  { page: 'deploy/REFERENCE.md', name: 'metrics', text: renderMetrics() },
  { page: 'deploy/REFERENCE.md', name: 'commands', text: renderCommands() },
  { page: 'deploy/RUNBOOK.md', name: 'template-steps', text: renderTemplateSteps() },
  { page: 'deploy/RUNBOOK.md', name: 'critical-alerts', text: renderCriticalAlerts() },
  { page: 'deploy/RUNBOOK.md', name: 'findings', text: renderFindings() },
  { page: 'deploy/RUNBOOK.md', name: 'login-advice', text: renderLoginAdvice() },
  { page: 'deploy/RUNBOOK.md', name: 'without-quorum', text: renderSystemsWithoutQuorum() },
];

export function readPage(page: string): string {
  return readFileSync(join(ROOT, page), 'utf8');
}

/** Returns the page with the block regenerated from the current code. */
export function replaceBlock(page: string, { name, text }: GeneratedBlock): string {
  const begin = `<!-- begin ${name} -->`;
  const end = `<!-- end ${name} -->`;
  const [before, rest, ...more] = page.split(begin);
  const [old, after, ...evenMore] = rest?.split(end) ?? [];
  if (before === undefined || old === undefined || after === undefined) {
    throw new Error(
      `there is no block "${begin}" … "${end}"; put these two lines where it belongs`,
    );
  }
  if (more.length > 0 || evenMore.length > 0) throw new Error(`${begin} or its end is there twice`);
  return `${before}${begin}\n\n${text}\n${end}${after}`;
}
