/**
 * Finds a liveness probe that fails without a quorum. The patterns recognize common shell idioms and are no
 * shell parser. Scripts inside an image cannot be read.
 */
import { posix } from 'node:path';
import * as z from 'zod';
import type { ContainerObject } from '../kubectl/objects.ts';
import { summarizeContainer } from '../kubectl/pods.ts';
import { listMountedFiles } from '../kubectl/used-config-maps.ts';
import { isContainerRunningDataServer } from '../shared/containers.ts';
import { countMembers, type Ensemble } from './availability.ts';
import type { Manifests } from './grouped-manifests.ts';
import { describeProbe, findQuorumCheck, listAdvisedProbes } from './liveness-probes.ts';
import {
  findServerInTemplate,
  isSameNamespace,
  listAppContainers,
  type StatefulSet,
} from './manifest.ts';
import type { Advice } from './messages.ts';
import { SIDECAR_HTTP_PORT } from './sidecar.ts';
import { expandVariables, listAssignments, splitScript } from './start-scripts.ts';

const probeSchema = z.object({
  exec: z.object({ command: z.array(z.coerce.string()) }).nullish(),
  httpGet: z.object({ path: z.string().nullish(), port: z.coerce.string() }).nullish(),
});

const SIDECAR_READINESS = RegExp(`:${SIDECAR_HTTP_PORT}/readyz\\b`);
/** Matches a line whose failure is ignored, or is followed by another check that may pass. */
const FALLBACK =
  /\s\|\|\s*(?:true\b|:|exit\s+0|(?!\s|exit\b|return\b|\{|\().*\b(?:ruok|ping|nc)\b)/;
const CAPTURED_OUTPUT = /\w=["']?(?:\$\(|`)/;
/** These patterns match the branches that a script's first argument selects, and capture their labels. */
const CASE_BRANCH = /(?<=(?:\bin|;;)\s+)\(?([\w"'|-]+)\)[\s\S]*?(?=;;)/g;
const IF_BRANCH =
  /\b(?:el)?if\s+\[+\s+"?\$\{?1\}?"?\s+==?\s+(\S+)\s+\][\s\S]*?(?=\b(?:elif|else|fi)\b)/g;

export function warnAboutLivenessProbes(
  set: StatefulSet,
  ensemble: Ensemble,
  manifests: Manifests,
): readonly Advice[] {
  // A single server is its own quorum.
  if (countMembers(set, ensemble) <= 1) return [];
  const { profile } = ensemble;
  const server = findServerInTemplate(set, profile);
  const alternatives = listAdvisedProbes(profile).map(describeProbe).join(' or ');
  // The probe of another container, such as an exporter, restarts no server.
  return listAppContainers(set)
    .filter(
      (one) => one === server || isContainerRunningDataServer(profile, summarizeContainer(one)),
    )
    .map((container) => {
      const lines = listProbeLines(container, set, manifests);
      const check = lines.some((line) => SIDECAR_READINESS.test(line))
        ? { title: "the sidecar's /readyz" }
        : findQuorumCheck(profile, lines);
      return (
        check !== undefined &&
        `the liveness probe of container ${container.name} appears to ${check.flaw ?? 'need a quorum'}, because it uses ${check.title}. The kubelet would then restart every server during an outage, and a member during a long sync. Use ${alternatives} instead, and test the quorum only in a readiness probe`
      );
    });
}

/** Returns the URL of an HTTP probe, or the lines of a probe's command and of the mounted scripts that it runs. */
function listProbeLines(
  container: ContainerObject,
  set: StatefulSet,
  { configMaps }: Manifests,
): string[] {
  const { exec, httpGet } = probeSchema.safeParse(container['livenessProbe']).data ?? {};
  if (httpGet)
    return [`http://localhost:${httpGet.port}/${(httpGet.path ?? '').replace(/^\//, '')}`];
  const command = exec?.command.join(' ') ?? '';
  const words = new Set(splitWords(command));
  const maps = configMaps.filter((map) => isSameNamespace(map, set));
  const unread = new Map(listMountedFiles(set.spec.template.spec, container, maps));
  const lines = splitScript(command);
  // The loop also visits the lines that it appends, so it follows a script that runs another one.
  for (const line of lines) {
    const names = splitWords(line).map((word) => posix.basename(word));
    for (const [path, text] of unread) {
      if (!names.includes(posix.basename(path))) continue;
      unread.delete(path);
      lines.push(...splitScript(removeOtherBranches(text, words)));
    }
  }
  const variables = new Map([
    ...(container.env ?? []).flatMap(({ name, value }) => (value ? [[name, value] as const] : [])),
    ...lines.flatMap(listAssignments),
  ]);
  const expanded = splitScript(expandVariables(lines.join('\n'), variables));
  return expanded.filter((line) => !FALLBACK.test(line) || CAPTURED_OUTPUT.test(line));
}

/** One script often serves both probes, and its argument selects the check. */
function removeOtherBranches(script: string, args: ReadonlySet<string>): string {
  const keepIfSelected = (branch: string, labels: string): string =>
    splitWords(labels).some((label) => args.has(label)) ? branch : '';
  const withoutIfs = script.replace(IF_BRANCH, keepIfSelected);
  return /\bcase\s+"?\$\{?1\b/.test(script)
    ? withoutIfs.replace(CASE_BRANCH, keepIfSelected)
    : withoutIfs;
}

function splitWords(text: string): string[] {
  return text.split(/[\s;&|()"'`]+/).filter((word) => word !== '');
}
