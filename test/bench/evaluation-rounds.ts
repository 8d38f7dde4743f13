/**
 * Measures the evaluation of flooded socket tables for each profile and prints JSON. Arguments:
 * ROUNDS, EVERY (use every nth flood pattern), and `literal` or `thousands`.
 */
import { PROFILES } from '../../src/profiles/index.ts';
import { createEvaluator, type Membership } from '../hostile/evaluation.ts';
import { SOCKET_FLOODS } from '../hostile/socket-floods.ts';
import { measureCost } from './cost.ts';
import { median } from './table.ts';

/** The median CPU times of one profile's evaluation. */
export interface EvaluationCost {
  readonly profile: string;
  readonly crowd: string;
  readonly cpuMs: number;
  /** The median over all flood patterns. */
  readonly usualCpuMs: number;
}

const ROWS = 4_096;
const WARM_UP = 3;

const [rounds = '1', every = '1', membership = 'literal'] = process.argv.slice(2);

const evaluationCosts: EvaluationCost[] = [];
for (const profile of PROFILES.values()) {
  const costs: { readonly crowd: string; readonly cpuMs: number }[] = [];
  for (const [at, crowd] of SOCKET_FLOODS.entries()) {
    if (at % Number(every) > 0) continue;
    const evaluator = createEvaluator(profile, crowd, ROWS, {
      membership: parseMembership(membership),
    });
    for (let run = 0; run < WARM_UP; run += 1) evaluator.once();
    const all: number[] = [];
    for (let run = 0; run < Number(rounds); run += 1) {
      all.push((await measureCost(() => evaluator.once())).cpuMs);
    }
    costs.push({ crowd: crowd.name, cpuMs: median(all) });
  }
  costs.sort((a, b) => b.cpuMs - a.cpuMs);
  const [worst] = costs;
  if (worst === undefined) continue;
  const usualCpuMs = median(costs.map(({ cpuMs }) => cpuMs));
  evaluationCosts.push({ profile: profile.name, ...worst, usualCpuMs });
}
process.stdout.write(`${JSON.stringify(evaluationCosts)}\n`);

function parseMembership(text: string): Membership {
  return text === 'thousands' ? 'thousands' : 'literal';
}
