import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import * as z from 'zod';

const repository = join(import.meta.dirname, '../../../..');

/** The page of each section that a test follows. test/docs/followed-sections.test.ts checks their code blocks without a cluster. */
const PAGE_BY_HEADING = {
  '1. Add a monitoring container': 'README.md',
  '3. Use it as a readiness probe': 'README.md',
  'Add the sidecar to a running StatefulSet': 'README.md',
  'Read the metrics and the health': 'README.md',
  'Define the options': 'deploy/README.md',
  'Install into plain files or kustomize': 'deploy/README.md',
  'Install into a Helm release': 'deploy/README.md',
  'Install with a policy': 'deploy/README.md',
  'Check the installation': 'deploy/README.md',
  'Add a login': 'deploy/README.md',
  'Remove the pasted YAML': 'deploy/README.md',
  'Remove from plain files or kustomize': 'deploy/README.md',
  'Remove from a Helm release': 'deploy/README.md',
  'Remove the policy': 'deploy/README.md',
  'Switching to OnDelete and back': 'deploy/README.md',
  'Install the chart': 'deploy/MONITORING.md',
  'Route the alerts': 'deploy/MONITORING.md',
  'Test the page': 'deploy/MONITORING.md',
  'Draining a node': 'deploy/OPERATIONS.md',
  'Redis masters': 'deploy/OPERATIONS.md',
  'Add the gate to a policy': 'deploy/OPERATIONS.md',
  'Moving to OrderedReady': 'deploy/OPERATIONS.md',
  'In an Istio mesh': 'deploy/RECIPES.md',
  "Enable ZooKeeper's quorum TLS": 'deploy/RECIPES.md',
  'Argo CD and Flux': 'deploy/RECIPES.md',
  'Prepare the ensemble': 'deploy/RECIPES.md',
  'Add the sidecar with kustomize': 'deploy/RECIPES.md',
  'Add the sidecar with Helm': 'deploy/RECIPES.md',
  'Check the sidecar': 'deploy/RECIPES.md',
  'Remove the sidecar with kustomize': 'deploy/RECIPES.md',
  'Remove the sidecar with Helm': 'deploy/RECIPES.md',
  'Start here': 'deploy/RUNBOOK.md',
  'Repairing a volume': 'deploy/RUNBOOK.md',
  'Restoring a retained volume': 'deploy/RUNBOOK.md',
} as const;

export type Heading = keyof typeof PAGE_BY_HEADING;

export function isFollowedHeading(text: string): text is Heading {
  return text in PAGE_BY_HEADING;
}

/** Returns a section of the manual, including its subsections. */
export function readSection(heading: Heading, checkout = repository): string {
  const page = PAGE_BY_HEADING[heading];
  const text = readFileSync(join(checkout, page), 'utf8');
  const start = [...text.matchAll(/^(#{2,}) (.*)\n/gm)].find(([, , title]) => title === heading);
  assert.ok(start !== undefined, `${page} has no section "${heading}"`);
  const [line, level = ''] = start;
  const nextHeading = new RegExp(`^#{2,${level.length}} `, 'm');
  const [section = ''] = text.slice(start.index + line.length).split(nextHeading);
  return section;
}

/** Returns the code blocks of one language in a section of the manual. */
export function readCodeBlocks(heading: Heading, language: string, checkout?: string): string[] {
  // A block inside a list item is indented.
  return [...readSection(heading, checkout).matchAll(/^( *)```(\w*)\n(.*?)\n\1```/gms)].flatMap(
    ([, indent, name, block = '']) =>
      name === language ? [block.replace(new RegExp(`^${indent}`, 'gm'), '')] : [],
  );
}

/** Returns the lines of each `sh` block in a section of the manual, so that a test runs them as printed. */
export function readCommandBlocks(heading: Heading): string[][] {
  return readCodeBlocks(heading, 'sh').map((block) => block.split('\n').filter(Boolean));
}

function readFirstBlock(heading: Heading, language: string, checkout?: string): string {
  const [block] = readCodeBlocks(heading, language, checkout);
  return block ?? assert.fail(`"${heading}" has no ${language} block`);
}

/** A command in the manual, and the output that is printed below it. */
export interface Example {
  readonly command: string;
  readonly output: string;
}

/** Returns the README's `curl` commands with their output. */
export function readCurlExamples(): Example[] {
  return readCodeBlocks('Read the metrics and the health', 'console')
    .flatMap((block) => block.split(/^\$ /m).slice(1))
    .map((example) => {
      const [command = '', ...output] = example.trimEnd().split('\n');
      return { command, output: output.join('\n') };
    });
}

/** Returns the README's command that forwards the sidecar's port. */
export function readPortForwardCommand(): string {
  return readFirstBlock('Read the metrics and the health', 'sh');
}

/** Returns the README's commands that add the sidecar to a running StatefulSet. */
export function readInstallCommands(): string[] {
  return readCommandBlocks('Add the sidecar to a running StatefulSet').flat();
}

/** Returns the guide's commands that remove the sidecar, without the later step that restores the update strategy. */
export function readRemovalCommands(): string[] {
  const [commands = []] = readCommandBlocks('Remove from plain files or kustomize');
  return commands;
}

/** Returns the README's command that applies the file statefulset.yaml with the pasted fields. */
export function readApplyCommand(): string {
  return readFirstBlock('1. Add a monitoring container', 'sh');
}

const podSpecSchema = z.looseObject({ containers: z.array(z.looseObject({ name: z.string() })) });
const pastedSchema = z.object({
  spec: z.looseObject({ template: z.looseObject({ spec: podSpecSchema }) }),
});

/** Returns what a reader has pasted after a step of the README, as a patch for a StatefulSet. */
export function readPastedStatefulSet(step: 'monitoring' | 'readiness', checkout?: string): string {
  const read = (heading: Heading) =>
    pastedSchema.parse(parse(readFirstBlock(heading, 'yaml', checkout))).spec;
  const spec = read('1. Add a monitoring container');
  if (step === 'readiness') {
    const pod = spec.template.spec;
    pod.containers = read('3. Use it as a readiness probe').template.spec.containers.map(
      (added) => ({ ...pod.containers.find(({ name }) => name === added.name), ...added }),
    );
  }
  const metadata = { name: 'zookeeper' };
  return stringify({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec });
}

/** Returns the YAML with which the guide gives the pasted container a password. */
export function readPasswordVariables(): string {
  return readFirstBlock('Add a login', 'yaml');
}

/** Returns the text of the Prometheus rule file that the README tells its reader to load. */
export function readAlertRuleFile(): string {
  return readFileSync(join(repository, 'deploy/prometheus/basic-rules.yaml'), 'utf8');
}
