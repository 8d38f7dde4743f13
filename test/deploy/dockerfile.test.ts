import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import * as z from 'zod';

const repository = join(import.meta.dirname, '../..');
const dockerfile = readFileSync(join(repository, 'Dockerfile'), 'utf8');

/** Returns an instruction of the sidecar's stage. */
function instruction(name: string): string {
  const stage = dockerfile.split(/^FROM /m).find((text) => /^\S+ AS sidecar\n/.test(text)) ?? '';
  const lines = stage.split('\n').filter((line) => line.startsWith(`${name} `));
  assert.equal(lines.length, 1, name);
  return (lines[0] ?? '').slice(name.length + 1);
}

test('the image starts the agent as `npm start` does', () => {
  const { scripts } = z
    .looseObject({ scripts: z.record(z.string(), z.string()) })
    .parse(JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')));
  const [node, ...flags] = z.array(z.string()).parse(JSON.parse(instruction('ENTRYPOINT')));
  const script = flags.pop();
  assert.equal(node, '/nodejs/bin/node');
  assert.equal(script, '/app/dist/main.js');
  assert.equal(['node', ...flags, 'dist/main.js'].join(' '), scripts['start']);
});

test('the image runs as a numeric non-root user', () => {
  assert.match(instruction('USER'), /^[1-9]\d*:[1-9]\d*$/);
});

test('.dockerignore allows every file that the Dockerfile copies', () => {
  const ignored = readFileSync(join(repository, '.dockerignore'), 'utf8').split('\n');
  const copied = dockerfile
    .split('\n')
    .filter((line) => line.startsWith('COPY ') && !line.includes('--from='))
    .flatMap((line) => line.split(' ').slice(1, -1));
  assert.ok(copied.length > 0);
  for (const path of copied) assert.ok(ignored.includes(`!${path}`), path);
  assert.equal(ignored.filter((line) => line.startsWith('!')).length, new Set(copied).size);
});

test('the documented build command matches the package version and the base images', () => {
  const page = readFileSync(join(repository, 'deploy/README.md'), 'utf8');
  const { version } = z
    .looseObject({ version: z.string() })
    .parse(JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')));
  const [, argument, tag] =
    /docker build --platform \S+ --build-arg VERSION=(\S+) -t \S+:(\S+) \./.exec(page) ?? [];
  assert.deepEqual([argument, tag], [version, version]);
  for (const name of ['BUILD_IMAGE', 'RUNTIME_IMAGE']) {
    const [, base] = new RegExp(`--build-arg ${name}=(\\S+)@sha256:`).exec(dockerfile) ?? [];
    assert.ok(dockerfile.includes(`ARG ${name}=${base}\n`), name);
  }
});

test('the Node.js release that the README names is that of image, package and CI', () => {
  const { engines } = z
    .looseObject({ engines: z.object({ node: z.string() }) })
    .parse(JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')));
  const readme = readFileSync(join(repository, 'README.md'), 'utf8').replace(/\s+/g, ' ');
  const workflow = readFileSync(join(repository, '.github/workflows/test.yml'), 'utf8');
  const [, image = ''] = /nodejs(\d+)-/.exec(dockerfile) ?? [];
  const [, builder = ''] = /library\/node:(\d+)-/.exec(dockerfile) ?? [];
  const [, tested = ''] = /library\/node:(\d+)-/.exec(workflow) ?? [];
  assert.deepEqual([builder, tested, engines.node], [image, image, `>=${image}`]);
  assert.ok(readme.includes(`[Node.js ${image}]`), image);
});

test('the default kubectl is the one that Dependabot updates', () => {
  const [, watched] = /^FROM (\S+) AS dependabot$/m.exec(dockerfile) ?? [];
  assert.ok(dockerfile.includes(`ARG KUBECTL_IMAGE=${watched}\n`), `set the ARG to ${watched}`);
});
