import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const repository = join(import.meta.dirname, '../../../..');

/** The headings of the README's installation steps. */
const README_STEPS = {
  monitoring: '1. Add a monitoring container',
  alert: '2. Alert on it',
  readiness: '3. Use it as a readiness probe',
};

/** Returns a section of the manual, including its subsections. */
export function readSection(page: string, heading: string): string {
  const text = readFileSync(resolve(repository, page), 'utf8');
  const start = [...text.matchAll(/^(#{2,}) (.*)\n/gm)].find(([, , title]) => title === heading);
  assert.ok(start !== undefined, `${page} has no section "${heading}"`);
  const [line, level = ''] = start;
  const nextHeading = new RegExp(`^#{2,${level.length}} `, 'm');
  const [section = ''] = text.slice(start.index + line.length).split(nextHeading);
  return section;
}

/** Returns the code blocks of one language in a section of the manual. */
export function readCodeBlocks(page: string, heading: string, language: string): string[] {
  // A block inside a list item is indented.
  return [...readSection(page, heading).matchAll(/^( *)```(\w*)\n(.*?)\n\1```/gms)].flatMap(
    ([, indent, name, block = '']) =>
      name === language ? [block.replace(new RegExp(`^${indent}`, 'gm'), '')] : [],
  );
}

/** Returns the lines of each `sh` block in a section of the manual, so that a test runs them as printed. */
export function readCommandBlocks(page: string, heading: string): string[][] {
  return readCodeBlocks(page, heading, 'sh').map((block) => block.split('\n').filter(Boolean));
}

/** A command in the manual, and the output that is printed below it. */
export interface Example {
  readonly command: string;
  readonly output: string;
}

/** Returns the README's `curl` commands with their output. */
export function readCurlExamples(): Example[] {
  return readCodeBlocks('README.md', 'Read the metrics and the health', 'console')
    .flatMap((block) => block.split(/^\$ /m).slice(1))
    .map((example) => {
      const [command = '', ...output] = example.trimEnd().split('\n');
      return { command, output: output.join('\n') };
    });
}

/** Returns the README's command that forwards the sidecar's port. */
export function readPortForwardCommand(): string {
  const [command] = readCommandBlocks('README.md', README_STEPS.monitoring).flat();
  assert.ok(command !== undefined, 'the README has no port-forward command');
  return command;
}

/** Returns the README's commands that add the sidecar to a running StatefulSet. */
export function readInstallCommands(): string[] {
  return readCommandBlocks('README.md', 'Add the sidecar to a running StatefulSet').flat();
}

/** Returns the guide's commands that remove the sidecar, without the later step that restores the update strategy. */
export function readRemovalCommands(): string[] {
  const [commands = []] = readCommandBlocks(
    'deploy/README.md',
    'Remove from plain files or kustomize',
  );
  return commands;
}

function readYamlOfStep(step: keyof typeof README_STEPS, readme = 'README.md'): string {
  const [text] = readCodeBlocks(readme, README_STEPS[step], 'yaml');
  assert.ok(text !== undefined, `the README has no YAML under "${README_STEPS[step]}"`);
  return text;
}

/** Returns the YAML that a step of the README tells the reader to paste, as a patch for a StatefulSet. */
export function readPastedStatefulSet(step: 'monitoring' | 'readiness', readme?: string): string {
  return `apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: zookeeper}\n${readYamlOfStep(step, readme)}\n`;
}

/** Returns the YAML with which the README gives the monitoring container a password. */
export function readPasswordVariables(): string {
  return readCodeBlocks('README.md', README_STEPS.monitoring, 'yaml')[1] ?? '';
}

/** Returns the text of the README's Prometheus rule file. */
export function readAlertRuleFile(): string {
  return readYamlOfStep('alert');
}
