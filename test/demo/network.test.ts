import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { test } from 'node:test';
import { findDemoNetwork, findPort, pickRandomPorts } from './network.ts';

async function listenOn(port: number, address: string): Promise<Server> {
  const server = createServer().listen(port, address);
  await once(server, 'listening');
  return server;
}

test('the default addresses are used if the ports are free', async () => {
  const ports = pickRandomPorts();
  assert.deepEqual(await findDemoNetwork(ports, 'refuse'), {
    addresses: ['127.0.0.11', '127.0.0.12', '127.0.0.13'],
    ports,
  });
});

test('other addresses are used if a port is in use on a default address', async () => {
  const ports = pickRandomPorts();
  const holder = await listenOn(ports.quorum, '127.0.0.12');
  const place = await findDemoNetwork(ports, 'refuse');
  holder.close();
  assert.deepEqual(place.ports, ports);
  assert.equal(new Set(place.addresses).size, 3);
  assert.ok(!place.addresses.includes('127.0.0.12'));
});

test('a port that is in use on all addresses is replaced, unless the user requested it', async () => {
  const ports = pickRandomPorts();
  const holder = await listenOn(ports.client, '0.0.0.0');
  const place = await findDemoNetwork(ports, 'replace');
  const refusal = await findDemoNetwork(ports, 'refuse').catch(String);
  holder.close();
  assert.notEqual(place.ports.client, ports.client);
  assert.match(String(refusal), new RegExp(`ports ${ports.client}, .* are not free.*--ports`));
});

test('the preferred probe port is used only if it is free on all addresses', async () => {
  const { client } = pickRandomPorts();
  const addresses = ['127.0.0.11', '127.0.0.12'];
  assert.equal(await findPort(client, addresses), client);
  const holder = await listenOn(client, '127.0.0.12');
  const other = await findPort(client, addresses);
  holder.close();
  assert.notEqual(other, client);
});
