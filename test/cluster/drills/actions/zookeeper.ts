import assert from 'node:assert/strict';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Shell } from '../../harness/shell.ts';
import {
  copyToWorkstation,
  locateOnNode,
  lookUpPod,
  readConfigFile,
  readSecret,
} from '../lookups.ts';
import { type Action, comparePositions, matchSentence, moveToBackup } from './action.ts';

/** This command is zkTxnLogToolkit.sh, which Debian's package lacks. */
const LOG_TOOLKIT = `java -XX:TieredStopAtLevel=1 -cp ${['zookeeper', 'commons-cli', 'slf4j-nop'].map((jar) => `/usr/share/java/${jar}.jar`).join(':')} org.apache.zookeeper.server.persistence.TxnLogToolkit`;

/** Returns the folders version-2 of dataDir and dataLogDir. */
async function listDataFolders(shell: Shell, name: string): Promise<string[]> {
  const pod = await lookUpPod(shell, name);
  const config = await readConfigFile(shell, pod, 'zoo.cfg');
  const paths = new Set(config.match(/(?<=^data(?:Log)?Dir=).+/gm));
  return Promise.all([...paths].map((path) => locateOnNode(shell, pod, join(path, 'version-2'))));
}

/** The name of a log file has the zxid of its first transaction. */
async function readLastZxid(shell: Shell, pod: string): Promise<bigint> {
  const readFirstZxid = (path: string) => Number(`0x${path.split('.').at(-1)}`);
  const [newest] = (await listDataFolders(shell, pod))
    .filter((folder) => existsSync(folder))
    .flatMap((folder) => readdirSync(folder).map((file) => join(folder, file)))
    .filter((path) => /\/log\.[0-9a-f]+$/.test(path))
    .sort((a, b) => readFirstZxid(b) - readFirstZxid(a));
  if (newest === undefined) return 0n;
  const { output } = await shell.attempt(`${LOG_TOOLKIT} ${copyToWorkstation(shell, newest)}`);
  const zxid = output.match(/(?<= zxid )0x[0-9a-f]+/g)?.at(-1);
  return BigInt(zxid ?? assert.fail(`the log of ${pod} shows no zxid: ${output.slice(0, 500)}`));
}

/** Gives the section QuorumLearner the password that the section QuorumServer expects of its user. */
function alignSections(jaas: string): string {
  const user = /QuorumLearner\s*{[^}]*username="(\w+)"/.exec(jaas)?.[1];
  const password = new RegExp(`QuorumServer\\s*{[^}]*user_${user}="([^"]*)"`).exec(jaas)?.[1];
  assert.ok(password !== undefined, `QuorumServer has no password for ${user}`);
  return jaas.replace(/(?<=QuorumLearner\s*{[^}]*password=")[^"]*/, password);
}

export const ZOOKEEPER_ACTIONS: readonly Action[] = [
  {
    name: 'compare-zxids',
    says: matchSentence(/Copy the transaction logs of PODS.*zkTxnLogToolkit.*stop here/),
    run: (input) => comparePositions(input, (pod) => readLastZxid(input.shell, pod)),
  },
  {
    name: 'move-version-2',
    empties: true,
    says: matchSentence(
      /(?:Move version-2 in the dataDir and dataLogDir of|then in) PODS(?:, move version-2 in its dataDir and dataLogDir)? to a backup folder/,
    ),
    async run({ shell, pods }) {
      for (const pod of pods) (await listDataFolders(shell, pod)).forEach(moveToBackup);
    },
  },
  {
    name: 'wait-for-own-name',
    says: /^Wait until the pod is a minute old.*"leaving the listener thread" and still runs, restart it/,
    async run({ shell, pods: [pod = ''] }) {
      const { metadata, spec } = await lookUpPod(shell, pod);
      if (Date.now() - Date.parse(metadata.creationTimestamp) < 60_000) return 'diagnose-again';
      const log = await shell.run(`kubectl logs ${pod} -c ${spec.containers[0].name} --tail=2000`);
      if (log.includes('leaving the listener thread')) await shell.run(`kubectl delete pod ${pod}`);
      return 'continue';
    },
  },
  {
    name: 'correct-jaas-file',
    says: /a JAAS file whose QuorumLearner and QuorumServer sections match/,
    async run({ shell, pods: [pod = ''] }) {
      for (const { secret } of (await lookUpPod(shell, pod)).spec.volumes) {
        if (secret === undefined) continue;
        for (const [key, content] of await readSecret(shell, secret.secretName)) {
          if (!content.includes('QuorumLearner')) continue;
          const patch = { stringData: { [key]: alignSections(content) } };
          writeFileSync(join(shell.folder, 'jaas.json'), JSON.stringify(patch));
          await shell.run(`kubectl patch secret ${secret.secretName} --patch-file jaas.json`);
        }
      }
    },
  },
];
