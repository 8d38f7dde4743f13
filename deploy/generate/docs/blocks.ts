import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { renderUpgradeNotes } from '../../../test/released/breaks.ts';
import { findingsMarkdown } from './findings-markdown.ts';
import { listingsMarkdown } from './listings-markdown.ts';
import { metricsMarkdown } from './metrics-markdown.ts';
import { optionsMarkdown } from './options-markdown.ts';
import {
  distributionsMarkdown,
  operatorsMarkdown,
  systemsMarkdown,
  withoutQuorumMarkdown,
} from './systems-markdown.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** The part of a page between `<!-- begin NAME -->` and `<!-- end NAME -->`, made from the code. */
export interface Block {
  /** The page's path in the repository. */
  readonly page: string;
  readonly name: string;
  readonly text: string;
}

export const BLOCKS: readonly Block[] = [
  { page: 'CHANGELOG.md', name: 'upgrading', text: renderUpgradeNotes() },
  { page: 'deploy/PROFILES.md', name: 'systems', text: systemsMarkdown() },
  { page: 'deploy/PROFILES.md', name: 'distributions', text: distributionsMarkdown() },
  { page: 'deploy/REFERENCE.md', name: 'operators', text: operatorsMarkdown() },
  { page: 'deploy/REFERENCE.md', name: 'listings', text: listingsMarkdown() },
  { page: 'deploy/REFERENCE.md', name: 'options', text: optionsMarkdown() },
  { page: 'deploy/REFERENCE.md', name: 'metrics', text: metricsMarkdown() },
  { page: 'deploy/RUNBOOK.md', name: 'findings', text: findingsMarkdown() },
  { page: 'deploy/RUNBOOK.md', name: 'without-quorum', text: withoutQuorumMarkdown() },
];

export function readPage(page: string): string {
  return readFileSync(join(ROOT, page), 'utf8');
}

/** The page's text with the block as the code has it now. */
export function withBlock(page: string, { name, text }: Block): string {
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
