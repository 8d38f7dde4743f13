/**
 * Decides which runs get an optional feature. Each feature draws from its own generator, so a run
 * without the feature has the same history as if the feature did not exist.
 */
import type { Random } from './random.ts';

/**
 * `share` is the share of the suitable runs that get the feature. The salts are arbitrary, except
 * that they keep the histories of the older seeds in `regressions.json`.
 */
const FEATURES = {
  sidecars: { share: 0.28, salt: 363 },
  'split-brain': { share: 0.4, salt: 1 },
  flapping: { share: 0.1, salt: 404 },
  divergence: { share: 0.1, salt: 409 },
  'lost-node': { share: 0.1, salt: 417 },
  'gossip-table': { share: 0.75, salt: 3230 },
  'rack-failure': { share: 0.5, salt: 3231 },
  'zookeeper-settings': { share: 0.6, salt: 5050 },
  'set-deletion': { share: 0.07, salt: 5068 },
  'unreadable-in-stop-history': { share: 0.3, salt: 139300 },
  'unreadable-in-rollout': { share: 0.25, salt: 5472 },
  failover: { share: 0.6, salt: 7002 },
  storage: { share: 0.2, salt: 1558 },
  'rolling-update': { share: 0.5, salt: 8023 },
} as const;

/** Returns the generator for the feature's choices, or null if this run does not get the feature. */
export function drawFeature(
  world: { readonly random: Random },
  name: keyof typeof FEATURES,
): Random | null {
  const { share, salt } = FEATURES[name];
  const random = world.random.fork(salt);
  return random.flip(share) ? random : null;
}
