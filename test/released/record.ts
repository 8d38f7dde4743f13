/**
 * `node --import tsx test/released/record.ts FOLDER NAME`: writes down what the release in FOLDER, built
 * there by `npm ci`, offers. Run it once for each release, and never again for the same.
 */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Document, visit } from 'yaml';
import { readContract } from './contract.ts';
import { openStoredInputs } from './stored-inputs.ts';

const [, , folder = '.', name = 'next'] = process.argv;
const root = resolve(folder);
const release = { installed: root, deploy: join(root, 'deploy') };
const answers = Object.entries(await openStoredInputs(release));
const offer = {
  ...(await readContract(release)),
  // A text says why an input was refused: it is of a later release.
  answers: Object.fromEntries(answers.filter(([, answer]) => typeof answer !== 'string')),
};

const document = new Document(offer);
visit(document, {
  Map(_, map) {
    map.flow = !/:\{/.test(JSON.stringify(map)) && JSON.stringify(map).length < 110;
  },
});
const text = document.toString({ lineWidth: 0, flowCollectionPadding: false });
writeFileSync(join(import.meta.dirname, `${name}.yaml`), text);
