import { fetchCondaProgram } from '../../harness/conda.ts';

const VERSION = '9.1.0';

/** Installs Valkey from conda-forge, because Debian 12 lacks it. `redis-cli` works with it. */
export function fetchValkey(): Promise<string> {
  return fetchCondaProgram('valkey', VERSION, 'valkey-server');
}
