/**
 * Usage: `node --import tsx test/released/record.ts FOLDER COMMIT`. Records the interface and
 * behavior of the release that `npm ci` built in FOLDER. record-links.ts records its links.
 */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Document, visit } from 'yaml';
import { readBehavior } from './behavior.ts';
import { readContract } from './contract.ts';
import { openStoredInputs } from './stored-inputs.ts';

const [, , folder = '.', name = 'next'] = process.argv;
const root = resolve(folder);
const release = { installed: root, deploy: join(root, 'deploy') };
const answers = Object.entries(await openStoredInputs(release));
const contract = {
  ...(await readContract(release)),
  // A string is an error message, which means that the input belongs to a later release.
  answers: Object.fromEntries(answers.filter(([, answer]) => typeof answer !== 'string')),
  behavior: await readBehavior(release),
};

const document = new Document(contract);
visit(document, {
  Map(_, map) {
    map.flow = !/:\{/.test(JSON.stringify(map)) && JSON.stringify(map).length < 110;
  },
});
const text = document.toString({ lineWidth: 0, flowCollectionPadding: false });
writeFileSync(join(import.meta.dirname, `${name}.yaml`), text);
