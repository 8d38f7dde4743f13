import type { Agent } from '../agent/loop/loop.ts';
import type { HealthTransitionHistory } from '../agent/loop/transitions.ts';
import type { EvaluationSettings } from '../common/model/settings.ts';
import type { StopRequestHandler } from '../hold/stop-allowed.ts';
import type { Collectors } from './collectors.ts';
import type { SidecarContext } from './context.ts';
import { createHttpHandlers, type HttpListeners, openHttpListeners } from './listeners.ts';
import type { Log } from './log.ts';
import { loadListenerSecurity } from './web-access.ts';

interface HttpSources {
  readonly agent: Agent;
  readonly history: HealthTransitionHistory;
  readonly podContext: Collectors;
  readonly stops: StopRequestHandler;
}

/** Serves the routes of agent/http/app.ts with the configured TLS and authentication. */
export async function serveHttp(
  { command, log, dropped, logError, onError }: SidecarContext,
  sources: HttpSources,
): Promise<HttpListeners> {
  const { evaluation } = command;
  const access = await loadListenerSecurity(command, {
    onReloadError: (reason) => onError('web-config-unreadable', 'web configuration', reason),
    onChange: () => log.info({}, 'web configuration read again'),
    onError: (error) => log.error({ err: error }, 'a password could not be checked'),
  });
  let { port } = command.listen;
  const stopping = new AbortController();
  const apps = createHttpHandlers({
    ...sources,
    profile: evaluation.profile,
    authenticate: access.authenticate,
    runbookUrl: command.runbookUrl,
    probePort: () => port,
    stopSignal: stopping.signal,
    logLinesDropped: dropped,
    onError: (error) =>
      log.error({ err: error }, 'a request failed because of a fault in the probe'),
  });
  const listeners = await openHttpListeners(command, apps, {
    factory: access.maker,
    onError: (error) => logError('listener', error.message),
  });
  port = listeners.port;
  logStartup(log, listeners, evaluation, access.maker === null ? 'http' : 'https');
  return {
    ...listeners,
    stop(drainMs) {
      access.stop();
      stopping.abort();
      return listeners.stop(drainMs);
    },
  };
}

function logStartup(
  log: Log,
  { port, healthPort }: HttpListeners,
  evaluation: EvaluationSettings,
  scheme: 'http' | 'https',
): void {
  const { profile, podName: member, service } = evaluation;
  const name = service.from === 'none' ? null : service.name;
  const fields = { profile: profile.name, member, service: name, serviceFrom: service.from };
  const statusPage = `${scheme}://localhost:${port}/`;
  log.info({ port, healthPort: healthPort ?? undefined, statusPage, ...fields }, 'watching');
}
