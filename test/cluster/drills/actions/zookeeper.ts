import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Shell } from '../../harness/shell.ts';
import { locateOnNode, lookUpPod, readConfigFile, readSecret } from '../lookups.ts';
import { type Action, type ActionInput, moveToBackup } from './action.ts';
import { copyMembers, locateIntactCopy, runBesideCopies, runComparison } from './copies.ts';

/** This command is zkTxnLogToolkit.sh, which Debian's package lacks. */
const LOG_TOOLKIT = `java -XX:TieredStopAtLevel=1 -cp ${['zookeeper', 'commons-cli', 'slf4j-nop'].map((jar) => `/usr/share/java/${jar}.jar`).join(':')} org.apache.zookeeper.server.persistence.TxnLogToolkit`;

/** Returns the folders version-2 of dataDir and dataLogDir. */
async function listDataFolders(shell: Shell, name: string): Promise<string[]> {
  const pod = await lookUpPod(shell, name);
  const config = await readConfigFile(shell, pod, 'zoo.cfg');
  const paths = new Set(config.match(/(?<=^data(?:Log)?Dir=).+/gm));
  return Promise.all([...paths].map((path) => locateOnNode(shell, pod, join(path, 'version-2'))));
}

const COPY_FILES =
  'Copy the files in version-2 of the dataDir and dataLogDir of {pods} to a local folder damaged/POD for each pod, and those of the intact member to the folder intact. Run these commands in one shell beside those folders, with zkTxnLogToolkit.sh in the PATH.';
const CONTINUE_ON_PROOF = `Continue only if they print "continue". Otherwise stop here: a log cannot be read to its end, or it has writes that the intact member lacks. Empty no member, and follow ZooKeeper's guide to that tool ({any}).`;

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
    says: [`${COPY_FILES} ${CONTINUE_ON_PROOF}`],
    runsCommands: true,
    run: (input) => copyFiles(input).then(() => runComparison(input)),
  },
  {
    name: 'compare-zxids',
    type: 'compare',
    says: [`Run these commands in the same shell. ${CONTINUE_ON_PROOF}`],
    runsCommands: true,
    run: runComparison,
  },
  {
    name: 'copy-snapshot',
    type: 'edit-files',
    says: [
      `${COPY_FILES} If they name a snapshot for a pod, its logs continue that snapshot of the intact member. Then copy that file to version-2 in the dataDir of that pod, let the server read it, restart the pod, skip the next steps, and run diagnose again.`,
    ],
    runsCommands: true,
    async run(input) {
      await copyFiles(input);
      const named = [
        ...(await runBesideCopies(input)).matchAll(/^damaged\/(\S+): copy (snapshot\S+)$/gm),
      ];
      for (const [, pod = '', file = ''] of named) {
        const [folder = assert.fail(`${pod} has no dataDir`)] = await listDataFolders(
          input.shell,
          pod,
        );
        await input.shell.run(
          `install -m 644 ${locateIntactCopy(input, file)} ${folder}; kubectl delete pod ${pod}`,
        );
      }
      return named.length > 0 ? 'diagnose-again' : 'continue';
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
