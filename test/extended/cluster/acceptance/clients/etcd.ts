import assert from 'node:assert/strict';
import * as z from 'zod';
import { sendJson } from '../../../lab/harness/client.ts';
import { PASSWORD, type Servers } from '../servers.ts';
import type { Client, Lane } from '../writer.ts';

const TIMEOUT_MS = 3_000;
const LOGIN = { name: 'root', password: PASSWORD };

const tokenResponse = z.object({ token: z.string() });
const rangeResponse = z.object({ kvs: z.array(z.object({ value: z.string() })).default([]) });

async function call(host: string, path: string, body: object, token?: string): Promise<unknown> {
  const { ok, text } = await sendJson(`http://${host}:2379/v3/${path}`, {
    method: 'POST',
    body,
    headers: token === undefined ? {} : { authorization: token },
    timeoutMs: TIMEOUT_MS,
  });
  assert.ok(ok, text);
  return JSON.parse(text);
}

export async function enableAuthentication(servers: Servers): Promise<void> {
  const host = servers.pickAddress();
  await call(host, 'auth/user/add', LOGIN).catch((error: unknown) =>
    assert.match(String(error), /already exists/),
  );
  await call(host, 'auth/user/grant', { user: LOGIN.name, role: 'root' });
  await call(host, 'auth/enable', {});
}

export function listEtcdLanes(servers: Servers): Lane[] {
  async function connect(key: string): Promise<Client> {
    const host = servers.pickAddress();
    const { token } = tokenResponse.parse(await call(host, 'auth/authenticate', LOGIN));
    return {
      write: (value) =>
        call(host, 'kv/put', { key: btoa(`${key}/${value}`), value: btoa(String(value)) }, token),
      async read() {
        const range = { key: btoa(`${key}/`), range_end: btoa(`${key}/~`) };
        const { kvs } = rangeResponse.parse(await call(host, 'kv/range', range, token));
        return kvs.map(({ value }) => Number(atob(value)));
      },
      close() {},
    };
  }
  return ['a', 'b', 'c'].map((name) => ({ name, intervalMs: 100, connect }));
}
