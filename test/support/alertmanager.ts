import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { buildAlertmanagerConfig } from '../../deploy/generate/prometheus/alertmanager.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import { eventually } from './eventually.ts';
import { freePort } from './free-port.ts';
import { startProgram } from './programs.ts';
import { toolPath } from './tools.ts';

const READY_MS = 60_000;

const texts = z.record(z.string(), z.string());
const notificationSchema = z.object({
  receiver: z.string(),
  /** A pager opens one incident for each key. */
  groupKey: z.string(),
  status: z.enum(['firing', 'resolved']),
  alerts: z.array(z.object({ labels: texts, annotations: texts })),
});

export type Notification = z.infer<typeof notificationSchema> & { readonly atMs: number };

export interface Alertmanager {
  /** `HOST:PORT` */
  readonly address: string;
  /** This list grows with each notification to any receiver. */
  readonly notifications: readonly Notification[];
  stop(): Promise<void>;
}

/** Starts Debian's Alertmanager on loopback, with the shipped routes and inhibit rules. `speed` shortens the routes' timers. */
export async function startAlertmanager(speed = 1): Promise<Alertmanager> {
  const notifications: Notification[] = [];
  const webhook = createServer(async (request, response) => {
    notifications.push({ ...notificationSchema.parse(await json(request)), atMs: Date.now() });
    response.end();
  }).listen(0, '127.0.0.1');
  await once(webhook, 'listening');
  const url = `http://127.0.0.1:${z.object({ port: z.int() }).parse(webhook.address()).port}/`;
  const shipped = buildAlertmanagerConfig(DEFAULT_SETTINGS);
  const shorten = (duration: string): string =>
    `${(Number.parseInt(duration, 10) * (duration.endsWith('m') ? 60_000 : 1000)) / speed}ms`;
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-alertmanager-'));
  const file = join(folder, 'alertmanager.yml');
  writeFileSync(
    file,
    JSON.stringify({
      ...shipped,
      route: {
        ...shipped.route,
        group_wait: '0s',
        routes: shipped.route.routes.map((route) => ({
          ...route,
          group_wait: shorten(route.group_wait),
          group_interval: shorten(route.group_interval),
        })),
      },
      receivers: shipped.receivers.map(({ name }) => ({ name, webhook_configs: [{ url }] })),
    }),
  );
  const address = `127.0.0.1:${await freePort()}`;
  const program = startProgram([
    toolPath('prometheus-alertmanager'),
    `--config.file=${file}`,
    `--storage.path=${join(folder, 'data')}`,
    `--web.listen-address=${address}`,
    '--cluster.listen-address=',
    '--log.level=error',
  ]);
  const stop = async (): Promise<void> => {
    await program.stop();
    webhook.close();
    rmSync(folder, { recursive: true });
  };
  try {
    await eventually({
      what: 'Alertmanager is ready',
      withinMs: READY_MS,
      check: async () => (await fetch(`http://${address}/-/ready`)).ok || null,
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return { address, notifications, stop };
}
