/**
 * Builds the probe from this checkout and imports it into the running node, under the name in QUORUM_CLUSTER_IMAGE.
 * The image has the Dockerfile's layout, entry point and user. It is assembled directly, because a Dockerfile build
 * takes minutes and `npm run test:image` already covers it. With `--rollout`, it builds that target instead, and with
 * `--previous` the previous release.
 */
import { readFileSync } from 'node:fs';
import { cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { buildProgram } from '../../../support/built-program.ts';
import { copyImageFiles } from '../../../support/image-layout.ts';
import { run } from '../../../support/programs.ts';
import { toolPath } from '../../../support/tools.ts';
import { buildRuntimeBase } from '../../image/bases.ts';
import { cacheFolder } from '../harness/cache.ts';
import { IMAGES } from '../harness/images.ts';
import { buildPreviousRelease, previousCheckout } from '../harness/previous-release.ts';
import { writeImageArchive } from './archive.ts';

const repository = join(import.meta.dirname, '../../../..');

const isRollout = process.argv.includes('--rollout');
const isPrevious = process.argv.includes('--previous');
const checkout = isPrevious ? previousCheckout : repository;
if (isPrevious) await buildPreviousRelease(repository);

/** Returns an instruction of the sidecar's stage, or the later one of the rollout's stage. */
function readInstruction(name: string): string {
  const dockerfile = readFileSync(join(checkout, 'Dockerfile'), 'utf8');
  const value = [...dockerfile.matchAll(new RegExp(`^${name} (.+)$`, 'gm'))].at(
    isRollout ? -1 : 0,
  )?.[1];
  if (value === undefined) throw new Error(`the Dockerfile has no ${name} instruction`);
  return value;
}

const folder = await mkdtemp(join(cacheFolder, 'probe-'));
try {
  const root = join(folder, 'root');
  const file = join(folder, 'probe.tar');
  await mkdir(root);
  buildRuntimeBase(root);
  copyImageFiles(
    checkout,
    join(root, 'app'),
    isPrevious ? undefined : dirname(buildProgram().path),
  );
  if (isRollout)
    await cp(toolPath('kubectl'), join(root, 'usr/bin/kubectl'), { dereference: true });
  const image = IMAGES[isPrevious ? 'previous' : isRollout ? 'rollout' : 'probe'];
  const config = {
    Entrypoint: z.array(z.string()).parse(JSON.parse(readInstruction('ENTRYPOINT'))),
    Env: readInstruction('ENV').split(' '),
    User: readInstruction('USER'),
    WorkingDir: '/app',
  };
  await writeImageArchive(root, image, config, file);
  await run(join(import.meta.dirname, 'inside'), ['ctr', '-n', 'k8s.io', 'images', 'import', file]);
  console.log(`imported ${image}`);
} finally {
  await rm(folder, { recursive: true });
}
