import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Shell } from '../../harness/shell.ts';
import { locateOnNode, lookUpPod, readConfigFile, readSecret } from '../lookups.ts';
import { type Action, type ActionInput, moveToBackup } from './action.ts';
import { copyMembers, findCompleteCopy, installCompleteCopy, runComparison } from './copies.ts';

/** This command is zkTxnLogToolkit.sh, which Debian's package lacks. */
const LOG_TOOLKIT = `java -XX:TieredStopAtLevel=1 -cp ${['zookeeper', 'commons-cli', 'slf4j-nop'].map((jar) => `/usr/share/java/${jar}.jar`).join(':')} org.apache.zookeeper.server.persistence.TxnLogToolkit`;

/** Returns the folders version-2 of dataDir and dataLogDir. */
async function listDataFolders(shell: Shell, name: string): Promise<string[]> {
  const pod = await lookUpPod(shell, name);
  const config = await readConfigFile(shell, pod, 'zoo.cfg');
  const paths = new Set(config.match(/(?<=^data(?:Log)?Dir=).+/gm));
  return Promise.all([...paths].map((path) => locateOnNode(shell, pod, join(path, 'version-2'))));
}

/** The shell's folder is in its PATH. */
async function copyFiles(input: ActionInput): Promise<void> {
  const script = `#!/bin/sh\nexec ${LOG_TOOLKIT} "$@"\n`;
  writeFileSync(join(input.shell.folder, 'zkTxnLogToolkit.sh'), script, { mode: 0o755 });
  await copyMembers(input, (pod) => listDataFolders(input.shell, pod));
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
    type: 'compare',
    says: [
      'Copy the files in version-2 of the dataDir and dataLogDir of {pods} to a local folder damaged/POD for each pod, and those of every undamaged member to intact/POD. Run these commands in one shell beside those folders, with zkTxnLogToolkit.sh in the PATH. Continue only if their last line is "continue" or "join". Otherwise stop here, and read the reason that they print. Empty no member, and keep the copies. Start no member with a log that zkTxnLogToolkit.sh has recovered, because that keeps the damage and the data of the members would differ. Its option -d lists the writes that the intact members lack ({any}). Go on only if your application can repeat those writes.',
    ],
    runsCommands: true,
    run: (input) => copyFiles(input).then(() => runComparison(input)),
  },
  {
    name: 'install-joined-files',
    type: 'discard-data',
    says: [
      'After "join", no member may start empty, because only the folder intact/joined has every write without the damage. Copy it beside version-2 in the dataDir of {pods}, and its log.* files to the dataLogDir instead if that differs. In one command, rename version-2 to a backup and the copy to version-2. Then restart the pod, skip the next steps, and run diagnose again.',
    ],
    async run(input) {
      const {
        shell,
        pods: [pod = ''],
      } = input;
      if (findCompleteCopy(input) !== 'joined') return 'continue';
      const [folder = '', ...others] = await listDataFolders(shell, pod);
      assert.deepEqual(others, [], 'no drill has a separate dataLogDir');
      await installCompleteCopy(input, folder);
      await shell.run(`kubectl delete pod ${pod}`);
      return 'diagnose-again';
    },
  },
  {
    name: 'move-version-2',
    type: 'discard-data',
    empties: true,
    says: [
      'Move version-2 in the dataDir and dataLogDir of {pods} to a backup folder, and keep myid.',
      'If the majority has the data that you want to keep, then in {pods}, move version-2 in its dataDir and dataLogDir to a backup folder, and keep myid.',
    ],
    async run({ shell, pods }) {
      for (const pod of pods) (await listDataFolders(shell, pod)).forEach(moveToBackup);
    },
  },
  {
    name: 'wait-for-own-name',
    type: 'advise',
    says: [
      'Wait until the pod is a minute old, because DNS caches missing names. Check the Service name, the namespace and the cluster domain (usually cluster.local) in the server.N lines. The headless Service needs publishNotReadyAddresses: true, unless an operator manages it. If the server has logged "leaving the listener thread" and still runs, restart it once the name resolves.',
    ],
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
    type: 'change-setting',
    says: [
      'Give every member the same quorum.auth settings and a JAAS file whose QuorumLearner and QuorumServer sections match.',
    ],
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
