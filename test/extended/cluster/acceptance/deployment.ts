import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../support/eventually.ts';
import type { Ensemble } from '../harness/ensemble.ts';
import { startApi } from '../harness/kubernetes.ts';
import { openShell, type Shell } from '../harness/shell.ts';
import { NAME, PASSWORD, type Servers, watchServers } from './servers.ts';
import type { Setup } from './setups.ts';

export const TARGET = `statefulset/${NAME}`;

/** A running setup. The shell's folder contains `manifests.yaml`. */
export interface Deployment extends Ensemble {
  readonly setup: Setup;
  readonly servers: Servers;
  readonly shell: Shell;
}

/** Starts a setup without the sidecar, and waits until it accepts the writer's requests. */
export async function deploy(setup: Setup, namespace: string): Promise<Deployment> {
  const api = await startApi();
  const shell = await openShell(namespace);
  const servers = watchServers(
    api,
    namespace,
    setup.usesTls ? await createCertificate(shell) : null,
  );
  const pods = Array.from({ length: setup.replicas }, (_, ordinal) => `${NAME}-${ordinal}`);
  const deployment = { api, namespace, pods, setup, servers, shell };
  writeFileSync(join(shell.folder, 'manifests.yaml'), setup.manifest);
  await shell.run(`
    kubectl create secret generic ${NAME} --from-literal=password=${PASSWORD}
    kubectl create poddisruptionbudget ${NAME} --selector app=${NAME} --max-unavailable 1
    kubectl apply -f manifests.yaml`);
  await completeStep(deployment, 'form');
  await shell.run(
    `kubectl wait ${TARGET} --for=jsonpath={.status.readyReplicas}=${setup.replicas} --timeout=10m`,
  );
  await completeStep(deployment, 'initialize');
  await completeStep(deployment, 'assertSynced');
  return deployment;
}

/** Repeats a step of the setup until it succeeds while every pod has an address. */
export async function completeStep(
  { setup, servers }: Deployment,
  step: 'form' | 'initialize' | 'assertSynced',
): Promise<void> {
  await eventually({
    what: `the step "${step}" of ${setup.name} succeeds`,
    withinMs: 600_000,
    async check() {
      assert.equal(servers.addresses.size, setup.replicas, 'a pod has no address');
      await setup[step]?.(servers);
      return true;
    },
  });
}

function createCertificate(shell: Shell): Promise<string> {
  return shell.run(`
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -keyout ca.key -out ca.crt
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=${NAME} -addext subjectAltName=DNS:${NAME} -addext basicConstraints=CA:FALSE -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt
    kubectl create secret generic ${NAME}-certs --from-file=ca.crt,tls.crt,tls.key >/dev/null
    cat ca.crt`);
}
