import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Metafile } from 'esbuild';
import * as z from 'zod';

const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/;
const LICENSE_FILE = /^(?:licen[cs]e|copying|notice)/i;

const manifestSchema = z.object({
  name: z.string(),
  version: z.string(),
  license: z.string().optional(),
});

/**
 * Writes one folder for each bundled package. The folder has the package's license files, and a
 * `package.json` by which SBOM generators and vulnerability scanners recognize the package.
 */
export function writeLicenses({ inputs }: Metafile, root: string, target: string): void {
  const packages = Object.keys(inputs).flatMap((path) => PACKAGE_FOLDER.exec(path)?.[0] ?? []);
  for (const path of new Set(packages)) copyLicense(join(root, path), target);
}

function copyLicense(source: string, target: string): void {
  const files = readdirSync(source).filter((name) => LICENSE_FILE.test(name));
  if (files.length === 0) {
    throw new Error(`${source} has no license file; add it to the build's external packages`);
  }
  const manifest = manifestSchema.parse(
    JSON.parse(readFileSync(join(source, 'package.json'), 'utf8')),
  );
  const folder = join(target, `${manifest.name}@${manifest.version}`);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  for (const name of files) copyFileSync(join(source, name), join(folder, name));
}
