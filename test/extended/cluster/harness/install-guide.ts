// Carries out the sections of the installation guide, with their files and commands as printed.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { deployFolder } from '../../../deploy/render.ts';
import { IMAGES, splitProbeImage } from './images.ts';
import { type Heading, readCodeBlocks } from './manual.ts';
import { openShell } from './shell.ts';

/** The name that replaces `RELEASE` in the guide's commands. */
export const RELEASE = 'search';

/** A user's folder with a checkout in `quorum-probe`. A chart that a test writes goes into `CHART`. */
export interface GuideReader {
  write(path: string, text: string): void;
  run(commands: string): Promise<string>;
  /** Saves the section's kustomization, if it has one, and returns the output of its commands. */
  follow(heading: Heading): Promise<string>;
}

export async function openGuide(namespace: string): Promise<GuideReader> {
  const shell = await openShell(namespace);
  const folder = join(shell.folder, 'app');
  cpSync(deployFolder, join(folder, 'quorum-probe/deploy'), { recursive: true });
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
  const run = async (commands: string): Promise<string> => {
    // The reader starts without Helm plugins, and confirms the plan of `rollout`.
    const setup = 'cd app\nunset HELM_PLUGINS\nexport HELM_DATA_HOME=$HOME/helm-data';
    const { code, output } = await shell.attempt(
      `${setup}\n${defineGuideOptions()}\n${commands}`,
      'y\n',
    );
    assert.equal(code, 0, `${commands}\n${output}`);
    return output;
  };
  return {
    write,
    run,
    follow(heading) {
      const [kustomization] = readCodeBlocks(heading, 'yaml');
      if (kustomization !== undefined) write('kustomization.yaml', useTestImage(kustomization));
      const blocks = readCodeBlocks(heading, 'sh');
      assert.ok(blocks.length > 0, `"${heading}" has no commands`);
      return run(fillPlaceholders(blocks.join('\n')));
    },
  };
}

export function listPodFields(user: GuideReader, path: string): Promise<string> {
  return user.run(`kubectl get pods zookeeper-{0,1,2} -o jsonpath='{.items[*]${path}}'`);
}

export async function expectNoSidecar(user: GuideReader): Promise<void> {
  assert.equal(
    await listPodFields(user, '.spec.containers[*].name'),
    'zookeeper zookeeper zookeeper',
  );
}

/** Returns the guide's definition of the variables that its commands use, with the test's image. */
export function defineGuideOptions(): string {
  return fillPlaceholders(readCodeBlocks('Define the options', 'sh').join('\n'));
}

export function fillPlaceholders(commands: string): string {
  return commands.replaceAll('RELEASE', RELEASE).replace(/(?<=--image[= ])[^\s)]+/g, IMAGES.probe);
}

function useTestImage(kustomization: string): string {
  const { newName, newTag } = splitProbeImage();
  return kustomization.replace(
    'newName: registry.example.com/quorum-probe',
    `newName: ${newName}\n    newTag: "${newTag}"`,
  );
}
