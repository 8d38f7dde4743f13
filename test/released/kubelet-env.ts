import assert from 'node:assert/strict';
import { invoke } from '../config/invocation.ts';

/** Returns the sources that the sidecar queries, after the kubelet has expanded `env` on top of `envFrom`. */
export async function resolveSources(
  env: Readonly<Record<string, string | undefined>>,
  file = '',
  envFrom: Readonly<Record<string, string>> = {},
): Promise<string> {
  const environment = { ...envFrom };
  for (const [name, value = ''] of Object.entries(env).filter(([key]) => key.endsWith('ASK')))
    environment[name] = value.replace(
      /\$\((\w+)\)/g,
      (reference, key: string) => environment[key] ?? reference,
    );
  const command = await invoke({ argv: ['--config=config.yaml'], environment, file });
  assert.ok(command.kind === 'serve', JSON.stringify(command));
  return command.settings.ask.join(',');
}
