import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const deployFolder = join(import.meta.dirname, '../../deploy');

/** A section of a Markdown page, with the anchor that GitHub generates for its heading. */
export interface Section {
  readonly heading: string;
  readonly anchor: string;
  readonly text: string;
}

export function buildAnchor(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');
}

/** Reads the sections of a page in `deploy/`. A table row with an anchor counts as a section. */
export function readSections(page: string): Section[] {
  const text = readFileSync(join(deployFolder, page), 'utf8');
  const [, ...parts] = text.split(/^#{2,3} /m);
  const rows = text.matchAll(/^\| <a id="([\w-]+)"><\/a>(\w+) \| (.*) \|$/gm);
  return [
    ...parts.map((part) => {
      const [heading = '', ...lines] = part.split('\n');
      return { heading, anchor: buildAnchor(heading), text: lines.join('\n') };
    }),
    ...[...rows].map(([, anchor = '', heading = '', cells = '']) => {
      const [means, does] = cells.split(' | ');
      return { heading, anchor, text: `\n${means}\n\n**Do:** ${does}\n` };
    }),
  ];
}

/** Reads every anchor of a page in `deploy/`: those of its headings, and the explicit ones. */
export function readAnchors(page: string): string[] {
  const text = readFileSync(join(deployFolder, page), 'utf8').replace(/^ *```.*?^ *```/gms, '');
  return [
    ...[...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) => buildAnchor(heading)),
    ...[...text.matchAll(/<a id="([\w-]+)">/g)].map(([, anchor = '']) => anchor),
  ];
}

/** A page's link to something in this repository: a path below `deploy/`, and the anchor in it, if any. */
export interface LocalLink {
  readonly path: string;
  readonly anchor: string | null;
}

export function readLinks(page: string): LocalLink[] {
  const text = readFileSync(join(deployFolder, page), 'utf8');
  return [...text.matchAll(/\]\(([^):#]*)(?:#([\w-]+))?\)/g)].map(([, path, anchor]) => ({
    path: path || page,
    anchor: anchor ?? null,
  }));
}
