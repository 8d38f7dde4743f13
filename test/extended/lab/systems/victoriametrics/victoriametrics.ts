import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../../../support/free-port.ts';
import { startProgram } from '../../../../support/programs.ts';
import {
  type Configuration,
  createPrometheusClient,
  type Prometheus,
} from '../../../../support/prometheus.ts';
import { runDownload } from '../../harness/isolation.ts';

const READY_MS = 60_000;

/** Builds VictoriaMetrics and vmalert into `folder`. `go.mod` pins their release. */
export async function buildVictoriaMetrics(folder: string): Promise<void> {
  const flags = ['-o', `${folder}/`, '-trimpath', '-buildvcs=false'];
  await runDownload('go', ['build', '-C', import.meta.dirname, ...flags, 'tool']);
}

/**
 * Starts both programs from `folder` on loopback, with their default timing. vmalert adds an external
 * label to its results. The client sends queries to VictoriaMetrics, and asks vmalert about the rules.
 */
export async function startVictoriaMetrics(
  { rules, scrape_configs, global }: Configuration,
  folder: string,
): Promise<Prometheus & { stop(): Promise<void> }> {
  const write = (name: string, content: unknown): string => {
    writeFileSync(join(folder, name), JSON.stringify(content));
    return join(folder, name);
  };
  const [store, ruler] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const scraping = { global: { scrape_interval: global['scrape_interval'] }, scrape_configs };
  const programs = [
    startProgram([
      join(folder, 'victoria-metrics'),
      `-httpListenAddr=${store}`,
      `-storageDataPath=${join(folder, 'victoria-metrics-data')}`,
      `-promscrape.config=${write('victoria-metrics.yml', scraping)}`,
      '-promscrape.fileSDCheckInterval=2s',
      '-retentionPeriod=100d',
      '-loggerLevel=ERROR',
    ]),
    startProgram([
      join(folder, 'vmalert'),
      `-httpListenAddr=${ruler}`,
      `-rule=${write('vmalert.yml', rules)}`,
      `-datasource.url=http://${store}`,
      `-remoteWrite.url=http://${store}`,
      '-external.label=env=prod',
      '-notifier.blackhole',
      '-loggerLevel=ERROR',
    ]),
  ];
  const client = createPrometheusClient(async (path) => {
    const address = path.startsWith('/api/v1/query') ? store : ruler;
    return await (await fetch(`http://${address}${path}`)).text();
  });
  await client.until('vector(1)', READY_MS, (answer) => answer.length === 1);
  return {
    ...client,
    async stop() {
      // vmalert flushes its results to the store before it exits.
      for (const program of programs.toReversed()) await program.stop();
    },
  };
}
