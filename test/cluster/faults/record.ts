// Records the folders of test/fixtures/faults. Run this file with `node --test`, and select faults with --test-name-pattern.
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../support/programs.ts';
import { FAULTS } from './catalogue.ts';
import { type Fault, saveFault, VIEWER, withFault } from './fault.ts';

const FIXTURES = join(import.meta.dirname, '../../fixtures/faults');

function packFolder(folder: string, name: string): Promise<string> {
  const archive = join(FIXTURES, `${name}.tar.gz`);
  return run('tar', ['--sort=name', '--numeric-owner', '-czf', archive, '-C', folder, '.']);
}

for (const [name, fault] of Object.entries<Fault>(FAULTS)) {
  test(name, () =>
    withFault(fault, async (namespace) => {
      await packFolder(await saveFault(namespace, fault), name);
      if (!fault.hasViewerFolder) return;
      await packFolder(await saveFault(namespace, fault, VIEWER), `${name}.viewer`);
    }),
  );
}
