import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../../support/programs.ts';
import { getWorkspace } from '../../harness/workspace.ts';

/** Creates a key store that trusts only its own certificate, and returns the lines for zoo.cfg. */
export async function createKeyStore(name: string): Promise<string[]> {
  const store = join(getWorkspace().directory, `${name}.p12`);
  const password = 'lab-only';
  for (const command of [
    ['-genkeypair', '-keyalg', 'EC', '-dname', `CN=${name}`],
    ['-exportcert', '-file', `${store}.crt`],
    ['-importcert', '-file', `${store}.crt`, '-noprompt', '-alias', 'trusted'],
  ]) {
    await run('keytool', [...command, '-storepass', password, '-keystore', store]);
  }
  return ['keyStore', 'trustStore'].flatMap((kind) => [
    `ssl.quorum.${kind}.location=${store}`,
    `ssl.quorum.${kind}.password=${password}`,
  ]);
}

/** Writes a JAAS file for quorum authentication, and returns the JVM option that loads it. */
export async function createJaasFile(password: string): Promise<string> {
  const file = join(getWorkspace().directory, `${password}.jaas`);
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
  await writeFile(
    file,
    `QuorumServer { ${module} user_zk="${password}"; };
QuorumLearner { ${module} username="zk" password="${password}"; };
`,
  );
  return `-Djava.security.auth.login.config=${file}`;
}
