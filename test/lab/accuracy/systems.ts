import type { AccuracySystem } from './types.ts';
import { ZOOKEEPER } from './zookeeper/scenarios.ts';

/** Every system that the accuracy benchmark measures. */
export const SYSTEMS: readonly AccuracySystem[] = [ZOOKEEPER];
