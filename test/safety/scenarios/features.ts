/**
 * Decides which runs get an optional feature. Each feature draws from its own generator, so a run
 * without the feature has the same history as if the feature did not exist.
 */
import type { Random } from '../random.ts';
import type { World } from '../world/model.ts';

/**
 * `share` is the share of the suitable runs that get the feature. The salts are arbitrary, except
 * that they leave the seeds in `regressions.test.ts` without the feature.
 */
const FEATURES = {
  sidecars: { share: 0.28, salt: 363 },
  'split-brain': { share: 0.4, salt: 1 },
  flapping: { share: 0.1, salt: 404 },
  divergence: { share: 0.1, salt: 409 },
  'lost-node': { share: 0.1, salt: 417 },
} as const;

/** Returns the generator for the feature's choices, or null if this run does not get the feature. */
export function drawFeature(world: World, name: keyof typeof FEATURES): Random | null {
  const { share, salt } = FEATURES[name];
  const random = world.random.fork(salt);
  return random.flip(share) ? random : null;
}
