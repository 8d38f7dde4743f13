import { joinRemedies, type OutageRemedies } from '../profile.ts';

export const REDIS_OUTAGE_REMEDIES = {
  'save-failed':
    'To let the master save again, free space on the volume or correct its permissions.',
  'memory-full':
    "To get memory for new writes, raise `maxmemory` if the container's memory limit leaves room. Otherwise the application must reduce its data.",
  'replicas-missing': 'To satisfy `min-replicas-to-write`, start or repair the replicas.',
} satisfies OutageRemedies;

export const ACCEPT_WRITES_AGAIN = `Do not restart the master, because it may have data that it could not save. ${joinRemedies(REDIS_OUTAGE_REMEDIES)} Redis then accepts writes again by itself.`;

export const ACCEPT_NEW_PASSWORD =
  "To rotate a password, first run `ACL SETUSER default '>NEW'` with redis-cli on every running server and sentinel that requires the old one, and then `CONFIG SET masterauth NEW` on every Redis server. The servers then accept both passwords during the rollout.";
