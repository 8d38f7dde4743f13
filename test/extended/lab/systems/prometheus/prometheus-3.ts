import { join } from 'node:path';
import { resolveTestPath } from '../../../../runner/parts.ts';
import { runDownload } from '../../harness/isolation.ts';

/** The cluster tests pin the release of Prometheus 3 in this module. */
const MODULE_FOLDER = resolveTestPath('extended/cluster/node/build/prometheus');

/** Builds Prometheus 3 into `folder`, without the cloud providers' service discovery. */
export async function buildPrometheus3(folder: string): Promise<string> {
  const program = join(folder, 'prometheus');
  const flags = ['-o', program, '-trimpath', '-buildvcs=false', '-tags=remove_all_sd'];
  await runDownload('go', [
    'build',
    '-C',
    MODULE_FOLDER,
    ...flags,
    'github.com/prometheus/prometheus/cmd/prometheus',
  ]);
  return program;
}
