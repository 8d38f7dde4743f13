/**
 * Usage: `node test/released/record-names.ts [FOLDER]`. Replaces names.yaml with the names of the
 * release that `npm ci` has built in FOLDER, which is this checkout by default.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Document, visit } from 'yaml';
import { readNames } from './names.ts';

/** The program has more of these names than the manual mentions. */
const PARTLY_DOCUMENTED = ['variables', 'recording rules'];

const [, , root = '.'] = process.argv;
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const pages = readdirSync(join(root, 'deploy')).filter((name) => name.endsWith('.md'));
const manual = ['README.md', ...pages.map((name) => `deploy/${name}`)].map(read).join('\n');
const words = new Set(manual.match(/[\w:]*\w/g));

const groups = Object.entries(readNames(root, join(root, 'dist/main.js'))).map(([group, names]) => [
  group,
  PARTLY_DOCUMENTED.includes(group) ? names.filter((name) => words.has(name)) : names,
]);
const { version } = JSON.parse(read('package.json'));
const document = new Document(Object.fromEntries(groups));
document.commentBefore = ` The documented names of release ${version}. record-names.ts writes this file.`;
visit(document, {
  Seq(_, list) {
    list.flow = list.items.length < 8;
  },
});
writeFileSync(join(import.meta.dirname, 'names.yaml'), document.toString({ lineWidth: 0 }));
