import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const FOLDER = fileURLToPath(new URL('.', import.meta.url));

/** The files that connect the simulation to the product. */
function mayUseProduct(file: string): boolean {
  return file.startsWith('drivers/') || file === 'run.ts' || file.endsWith('.test.ts');
}

function listImports(file: string): string[] {
  const text = readFileSync(join(FOLDER, file), 'utf8');
  return [...text.matchAll(/\b(?:from|import|require)\s*\(?\s*'([^']+)'/g)].flatMap(
    ([, specifier]) => specifier ?? [],
  );
}

test('the world, its rendering and the oracle share no code with the product', () => {
  const independent = readdirSync(FOLDER, { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.ts') && !mayUseProduct(file),
  );
  assert.ok(independent.includes('oracle/harm.ts'));
  assert.ok(listImports('oracle/harm.ts').includes('../world/model.ts'));
  for (const file of independent) {
    for (const specifier of listImports(file)) {
      // Other test helpers are excluded too, because they import the product.
      const isAllowed = specifier.startsWith('.')
        ? independent.includes(join(dirname(file), specifier))
        : specifier.startsWith('node:') || specifier === 'zod';
      assert.ok(isAllowed, `${file} imports ${specifier}`);
    }
  }
});
