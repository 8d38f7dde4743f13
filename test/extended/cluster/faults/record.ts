// Records the folders of test/fixtures/faults. Run this file with `node --test`, and select faults with --test-name-pattern.
import { test } from 'node:test';
import { getArchivePath } from '../../../cli/diagnose/fault-archives.ts';
import { run } from '../../../support/programs.ts';
import { FAULTS } from './catalogue.ts';
import { type Fault, saveFault, VIEWER, withFault } from './fault.ts';

function packFolder(folder: string, name: string): Promise<string> {
  const archive = getArchivePath(name);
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
