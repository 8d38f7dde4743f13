import { homedir } from 'node:os';
import { join } from 'node:path';

/** The cache for programs, packages and images. */
export const cacheFolder =
  process.env['QUORUM_CLUSTER_CACHE'] ??
  join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'quorum-probe-cluster');
