import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildAlertmanagerConfig } from './alertmanager.ts';
import { buildCommentedRuleFile, buildPrometheusRule, formatGeneratedYaml } from './rules.ts';
import { formatUsage, parseGeneratorArgs, type RuleSettings } from './settings.ts';

/** Returns the contents of the rule files and the Alertmanager configuration, by file name. */
export function generateRuleFiles(settings: RuleSettings): ReadonlyMap<string, string> {
  return new Map([
    ['rules.yaml', formatGeneratedYaml(buildCommentedRuleFile(settings))],
    ['prometheusrule.yaml', formatGeneratedYaml(buildPrometheusRule(settings))],
    ['alertmanager.yaml', formatGeneratedYaml(buildAlertmanagerConfig(settings))],
  ]);
}

function main(args: readonly string[]): void {
  try {
    const { settings, out } = parseGeneratorArgs(args);
    for (const [name, text] of generateRuleFiles(settings)) {
      writeFileSync(join(out ?? join(import.meta.dirname, '../../prometheus'), name), text);
    }
  } catch (error) {
    console.error(
      `${error instanceof Error ? error.message : String(error)}\n${formatUsage('rules')}`,
    );
    process.exitCode = 2;
  }
}

if (import.meta.filename === process.argv[1]) main(process.argv.slice(2));
