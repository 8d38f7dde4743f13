import assert from 'node:assert/strict';
import { invoke } from '../agent/config/invocation.ts';

type Variables = Readonly<Record<string, string | undefined>>;

/** Returns the sidecar's settings, after the kubelet has expanded `env` on top of `envFrom`. */
export async function resolveSettings(env: Variables, file = '', envFrom: Variables = {}) {
  const environment = { ...envFrom };
  for (const [name, value = ''] of Object.entries(env))
    environment[name] = value.replace(
      /\$\((\w+)\)/g,
      (reference, key: string) => environment[key] ?? reference,
    );
  const command = await invoke({ argv: ['--config=config.yaml'], environment, file });
  assert.ok(command.kind === 'serve', JSON.stringify(command));
  return command.settings;
}

/** Returns the sources that the sidecar queries. */
export async function resolveSources(
  env: Variables,
  file = '',
  envFrom: Variables = {},
): Promise<string> {
  const sources = Object.entries(env).filter(([name]) => name.endsWith('ASK'));
  return (await resolveSettings(Object.fromEntries(sources), file, envFrom)).ask.join(',');
}
