import { cp, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hash } from 'bcryptjs';
import { stringify } from 'yaml';
import { run } from '../../../../../support/programs.ts';
import { type Credentials, PASSWORD } from '../../../harness/credentials.ts';
import { fetchPinnedJars } from '../../../harness/jars.ts';
import type { Place, System } from '../../../harness/system.ts';
import { getWorkspace } from '../../../harness/workspace.ts';
import {
  defineSecuredCluster,
  listNetworkSettings,
  USERNAME,
} from '../../elasticsearch/secured/node.ts';

/** The newest release whose security plugin could be downloaded from Maven Central. */
const VERSION = '3.4.0';

/**
 * Defines three nodes with OpenSearch's own security plugin. As in the project's chart, both ports
 * use TLS and every request needs a login. The user has only the action group `cluster_monitor`.
 */
export async function fetchSecuredOpenSearch(credentials: Credentials): Promise<System> {
  const files = await fetchPinnedJars('opensearch/secured', VERSION);
  const jars = files.filter((file) => file.endsWith('.jar'));
  const plugin = join(getWorkspace().directory, 'opensearch-security');
  await run('unzip', ['-q', ...files.filter((file) => file.endsWith('.zip')), '-d', plugin]);
  const pluginJars = (await readdir(plugin)).filter((name) => name.endsWith('.jar'));
  return await defineSecuredCluster({
    profile: 'opensearch',
    credentials,
    launcher: new URL('SecuredNode.java', import.meta.url),
    libraries: [...jars, ...pluginJars.map((name) => join(plugin, name))],
    masterTimeoutParameter: 'cluster_manager_timeout',
    async prepare(place) {
      await writeSecurityConfig(place, join(plugin, 'config'));
      await writeSecuredConfig(place);
    },
  });
}

/** Writes opensearch.yml. Without initial cluster managers, the node never bootstraps a cluster. */
export function writeSecuredConfig(
  place: Place,
  initialManagers = place.fabric.pods,
): Promise<void> {
  const tls = {
    pemcert_filepath: 'tls.crt',
    pemkey_filepath: 'tls.key',
    pemtrustedcas_filepath: 'ca.crt',
  };
  const settings = {
    ...listNetworkSettings(place),
    'cluster.initial_cluster_manager_nodes': initialManagers.map(({ name }) => name),
    'plugins.security.ssl.http': { ...tls, enabled: true },
    'plugins.security.ssl.transport': tls,
    'transport.ssl.enforce_hostname_verification': false,
    'plugins.security.nodes_dn': ['CN=server'],
    'plugins.security.allow_default_init_securityindex': true,
  };
  return writeFile(join(place.directory, 'config', 'opensearch.yml'), stringify(settings));
}

/** Copies the plugin's default configuration, and replaces its users and roles with the probe's. */
async function writeSecurityConfig({ directory }: Place, defaults: string): Promise<void> {
  const folder = join(directory, 'config', 'opensearch-security');
  await cp(defaults, folder, { recursive: true });
  const write = (name: string, type: string, entries: object) =>
    writeFile(join(folder, name), stringify({ _meta: { type, config_version: 2 }, ...entries }));
  const user = { hash: await hash(PASSWORD, 4) };
  await write('internal_users.yml', 'internalusers', { [USERNAME]: user });
  await write('roles.yml', 'roles', { status: { cluster_permissions: ['cluster_monitor'] } });
  await write('roles_mapping.yml', 'rolesmapping', { status: { users: [USERNAME] } });
}
