import type { RuleFile } from '../../deploy/generate/prometheus/rules.ts';

const SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600 };

/**
 * Divides each `for` and `keep_firing_for` by `speedup`, and rounds it to whole seconds. The groups lose
 * their intervals, so the global one applies. The rules' windows and the sidecars' timers do not change.
 */
export function speedUpRules({ groups }: RuleFile, speedup: number): RuleFile {
  const shorten = (duration: string): string => {
    const [, count, unit = ''] = /^(\d+)([smh])$/.exec(duration) ?? [];
    return `${Math.round((Number(count) * (SECONDS[unit] ?? Number.NaN)) / speedup)}s`;
  };
  return {
    groups: groups.map(({ name, rules }) => ({
      name,
      rules: rules.map((rule) => ({
        ...rule,
        ...('for' in rule && { for: shorten(rule.for) }),
        ...('keep_firing_for' in rule && { keep_firing_for: shorten(rule.keep_firing_for) }),
      })),
    })),
  };
}
