/** Reads what users install from the manifests in a checkout's README. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';

const probeSchema = z.object({
  httpGet: z.object({ path: z.string() }),
  periodSeconds: z.number(),
});
const containerSchema = z.object({
  env: z.array(z.object({ name: z.string(), value: z.string() })).default([]),
  readinessProbe: probeSchema.optional(),
  livenessProbe: probeSchema.optional(),
});
const manifestSchema = z.object({
  spec: z.object({
    template: z.object({ spec: z.object({ containers: z.array(containerSchema) }) }),
  }),
});

/** The name of each set-up, and the marker of its manifest in the README. */
export const SETUP_MARKERS = {
  'without settings': 'monitoring-container',
  'with the readiness probe': 'statefulset',
};

export interface Setup {
  readonly environment: Readonly<Record<string, string>>;
  /** The kubelet's regular requests, for all containers of the pod. */
  readonly probes: readonly { readonly path: string; readonly intervalMs: number }[];
}

export function readSetup(checkout: string, marker: string): Setup {
  const readme = readFileSync(join(checkout, 'README.md'), 'utf8');
  const yaml = new RegExp(`<!-- begin ${marker} -->\\s+\`\`\`yaml\\n([^\`]+)`).exec(readme)?.[1];
  if (yaml === undefined) throw new Error(`the README of ${checkout} has no manifest ${marker}`);
  const { containers } = manifestSchema.parse(parse(yaml)).spec.template.spec;
  return {
    environment: Object.fromEntries(
      containers.flatMap(({ env }) => env.map(({ name, value }) => [name, value])),
    ),
    probes: containers
      .flatMap(({ readinessProbe, livenessProbe }) => [readinessProbe ?? [], livenessProbe ?? []])
      .flat()
      .map(({ httpGet, periodSeconds }) => ({
        path: httpGet.path,
        intervalMs: periodSeconds * 1_000,
      })),
  };
}
