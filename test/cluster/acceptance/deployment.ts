import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { eventually } from '../../support/eventually.ts';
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

/** The options that pass a login to `inject`, and to `rollout` and `diagnose`. */
export interface Login {
  readonly injectFlags: readonly string[];
  readonly clientFlags: readonly string[];
}

export const NO_LOGIN: Login = { injectFlags: [], clientFlags: [] };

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
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=${NAME} -addext subjectAltName=DNS:${NAME} -keyout tls.key -out ca.crt
    kubectl create secret generic ${NAME}-certs --from-file=ca.crt --from-file=tls.key >/dev/null
    cat ca.crt`);
}

/** Follows the section "Credentials for the server" of the installation guide. */
export async function supplyLogin({ setup, shell }: Deployment): Promise<Login> {
  if (setup.username === null) return NO_LOGIN;
  const config = {
    basic_auth: { username: setup.username, password_file: 'password' },
    ...(setup.usesTls && { tls_config: { ca_file: 'ca.crt', server_name: NAME } }),
  };
  const configFile = join(shell.folder, 'server.yaml');
  writeFileSync(configFile, stringify(config));
  writeFileSync(join(shell.folder, 'password'), PASSWORD);
  const files = ['server.yaml', 'password', ...(setup.usesTls ? ['ca.crt'] : [])];
  await shell.run(
    `kubectl create secret generic probe-login --from-file=${files.join()} --dry-run=client -o yaml | kubectl apply -f -`,
  );
  return {
    injectFlags: ['--server-client-secret=probe-login'],
    clientFlags: [`--server-client-config=${configFile}`],
  };
}
