import { writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { hash } from 'bcryptjs';
import { stringify } from 'yaml';
import { type Credentials, PASSWORD } from '../../../harness/credentials.ts';
import { fetchPinnedJars } from '../../../harness/jars.ts';
import type { Place, System } from '../../../harness/system.ts';
import { defineSecuredCluster, installPlugin, listNetworkSettings, USERNAME } from './node.ts';

export const VERSION = '9.5.3';

/**
 * The descriptors have no `modulename`, so the modules load without Java's module system. That
 * system would demand SAML libraries that are not on Maven Central.
 */
export const MODULES = [
  {
    jars: /^(?:netty|transport)-/,
    name: 'transport-netty4',
    classname: 'org.elasticsearch.transport.netty4.Netty4Plugin',
  },
  {
    jars: /^x-pack-core-/,
    name: 'x-pack-core',
    classname: 'org.elasticsearch.xpack.core.XPackPlugin',
  },
  {
    jars: /^(?:netty|transport|x-pack-security)-/,
    name: 'x-pack-security',
    classname: 'org.elasticsearch.xpack.security.Security',
    'extended.plugins': 'x-pack-core',
  },
];
/** Elasticsearch refuses to start with these jars, because other jars contain the same classes. */
export const DUPLICATE_JARS = /^(?:jakarta\.activation-api-|jcip-annotations-1\.0-1)/;

/**
 * Defines three nodes with Elasticsearch's own security module. As in Elastic's chart, both ports
 * use TLS and every request needs a login. The user has only the cluster privilege `monitor`.
 */
export async function fetchSecuredElasticsearch(credentials: Credentials): Promise<System> {
  const jars = await fetchPinnedJars('elasticsearch/secured', VERSION);
  const notLibraries = [DUPLICATE_JARS, ...MODULES.map((module) => module.jars)];
  return await defineSecuredCluster({
    profile: 'elasticsearch',
    credentials,
    launcher: new URL('SecuredNode.java', import.meta.url),
    libraries: jars.filter((jar) => !notLibraries.some((pattern) => pattern.test(basename(jar)))),
    masterTimeoutParameter: 'master_timeout',
    async prepare(place) {
      for (const { jars: pattern, ...descriptor } of MODULES) {
        await installPlugin(
          join(place.directory, 'modules'),
          jars.filter((jar) => pattern.test(basename(jar))),
          { ...descriptor, version: VERSION, 'elasticsearch.version': VERSION },
        );
      }
      await writeConfig(place);
    },
  });
}

async function writeConfig(place: Place): Promise<void> {
  const tls = {
    enabled: true,
    key: 'tls.key',
    certificate: 'tls.crt',
    certificate_authorities: ['ca.crt'],
  };
  const files = {
    'elasticsearch.yml': stringify(
      {
        ...listNetworkSettings(place),
        'cluster.initial_master_nodes': place.fabric.pods.map(({ name }) => name),
        'xpack.security.enabled': true,
        'xpack.security.http.ssl': tls,
        'xpack.security.transport.ssl': { ...tls, verification_mode: 'certificate' },
      },
      { aliasDuplicateObjects: false },
    ),
    'roles.yml': stringify({ status: { cluster: ['monitor'] } }),
    users: `${USERNAME}:${await hash(PASSWORD, 4)}\n`,
    users_roles: `status:${USERNAME}\n`,
  };
  for (const [name, text] of Object.entries(files)) {
    await writeFile(join(place.directory, 'config', name), text);
  }
}
