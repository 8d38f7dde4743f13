import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { findFetchedTool } from '../deploy/tools.ts';

/** Programs that some tests run, and that the project does not depend on. */
export type Tool =
  | 'kubectl'
  | 'helm'
  | 'prometheus'
  | 'promtool'
  | 'prometheus-alertmanager'
  | 'curl'
  | 'openssl'
  | 'chromium';

/** With `CI=true`, a missing tool fails its tests. test/run.ts exempts a plain `npm test`. */
export const ARE_TOOLS_REQUIRED =
  process.env['CI'] === 'true' && process.env['QUORUM_TEST_TOOLS'] !== 'optional';

interface Provided {
  /** Returns the tool's path, or `null` if it is not installed. */
  find(): string | null;
  /** Installation instructions. */
  readonly how: string;
}

const TOOLS: Readonly<Record<Tool, Provided>> = {
  kubectl: { find: () => findFetchedTool('kubectl'), how: '`npm run test:deploy` fetches it' },
  helm: { find: () => findFetchedTool('helm'), how: '`npm run test:deploy` fetches it' },
  prometheus: {
    find: () => onPath('prometheus'),
    how: 'install the Debian package prometheus',
  },
  promtool: { find: () => onPath('promtool'), how: 'install the Debian package prometheus' },
  'prometheus-alertmanager': {
    find: () => onPath('prometheus-alertmanager'),
    how: 'install the Debian package prometheus-alertmanager',
  },
  curl: { find: () => onPath('curl'), how: 'install the Debian package curl' },
  openssl: { find: () => onPath('openssl'), how: 'install the Debian package openssl' },
  chromium: {
    find: () => existing(process.env['CHROMIUM_PATH']) ?? onPath('chromium'),
    how: 'install the Debian package chromium, or set CHROMIUM_PATH',
  },
};

function existing(path: string | undefined): string | null {
  return path !== undefined && existsSync(path) ? path : null;
}

export function isInstalled(program: string): boolean {
  return onPath(program) !== null;
}

function onPath(program: string): string | null {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return folders.map((folder) => join(folder, program)).find(existsSync) ?? null;
}

/** Returns the tool's path, or throws if it is not installed. */
export function toolPath(tool: Tool): string {
  const path = TOOLS[tool].find();
  if (path === null) throw new Error(missing(tool));
  return path;
}

/**
 * Returns a reason to skip the test if the tool is missing, otherwise `false`. If tools are
 * required, a missing tool throws instead.
 */
export function skipWithout(tool: Tool): string | false {
  if (TOOLS[tool].find() !== null) return false;
  if (ARE_TOOLS_REQUIRED) throw new Error(missing(tool));
  return missing(tool);
}

function missing(tool: Tool): string {
  return `${tool} is missing: ${TOOLS[tool].how}`;
}
