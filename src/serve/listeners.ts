import type { RequestListener } from 'node:http';
import { Router } from 'express';
import type { ServeCommandSettings } from '../agent/config/settings.ts';
import { createEnsembleApiRouter } from '../agent/http/api.ts';
import {
  createHealthApp,
  createSidecarHttpApp,
  type SidecarHttpAppOptions,
} from '../agent/http/app.ts';
import { createPeerReportPollingRouter } from '../agent/http/report-channel.ts';
import { type HttpServer, type ServerFactory, startHttpServer } from '../agent/http/server.ts';
import type { Agent } from '../agent/loop/loop.ts';
import type { HealthTransitionHistory } from '../agent/loop/transitions.ts';
import { listCheckNames } from '../agent/report/checks.ts';
import { buildEnsembleStatusDocument } from '../common/model/ensemble.ts';
import { readPackageVersion } from '../common/util/version.ts';
import { createStopAllowedHandler, type StopRequestHandler } from '../hold/stop-allowed.ts';
import {
  combineLatestMemberReports,
  createStatusPageDataProvider,
  type StatusPageDependencies,
} from '../page/view.ts';
import type { Collectors } from './collectors.ts';

interface Apps {
  /** Handles all HTTP endpoints, including the health checks, on the `--listen` address. */
  readonly app: RequestListener;
  /** Serves only the health endpoints, on `--listen-health`. */
  readonly healthApp: RequestListener;
}

interface ListenersOptions {
  /** Called if a connection cannot be accepted. */
  readonly onError: (error: Error) => void;
  /** Creates the TLS server for `--listen`. It is `null` for plain HTTP. */
  readonly factory: ServerFactory | null;
}

/** The main listener and the optional health listener, managed as one server. */
export interface HttpListeners extends HttpServer {
  /** The port of `--listen-health`, or `null` if that option is not set. */
  readonly healthPort: number | null;
}

/** Opens the configured listeners. If one fails, closes the other and rejects. */
export async function openHttpListeners(
  {
    listen: mainAddress,
    listenHealth: healthAddress,
  }: Pick<ServeCommandSettings, 'listen' | 'listenHealth'>,
  { app, healthApp }: Apps,
  { onError, factory }: ListenersOptions,
): Promise<HttpListeners> {
  const main = await startHttpServer(app, {
    ...mainAddress,
    onError,
    ...(factory && { factory }),
  });
  if (healthAddress === null) return { ...main, healthPort: null };
  const option = '--listen-health';
  const health = await startHttpServer(healthApp, {
    ...healthAddress,
    option,
    onError,
  }).catch(async (error: unknown) => {
    await main.stop(0);
    throw error;
  });
  return {
    port: main.port,
    healthPort: health.port,
    connections() {
      const [one, other] = [main.connections(), health.connections()];
      return { accepted: one.accepted + other.accepted, open: one.open + other.open };
    },
    async stop(graceMs) {
      await Promise.all([main.stop(graceMs), health.stop(graceMs)]);
    },
  };
}

interface AppDependencies
  extends Pick<SidecarHttpAppOptions, 'authenticate' | 'logLinesDropped' | 'onError'>,
    Pick<StatusPageDependencies, 'profile' | 'runbookUrl' | 'probePort' | 'stopSignal'> {
  readonly agent: Agent;
  readonly stops: StopRequestHandler;
  readonly history: HealthTransitionHistory;
  readonly podContext: Pick<Collectors, 'getQueryResults' | 'listOtherMembers' | 'listObservers'>;
}

/** Creates the request handlers for the main listener and the health listener. */
export function createHttpHandlers(sources: AppDependencies): Apps {
  const { agent, history, podContext, profile, stops, stopSignal } = sources;
  const { getQueryResults, listObservers } = podContext;
  const { transitions, onTransition } = history;
  const viewSources = {
    ...sources,
    view: agent,
    transitions,
    getQueryResults,
    observers: listObservers,
  };
  const page = createStatusPageDataProvider({ ...viewSources, onReport: agent.onReport });
  const watched = {
    ports: profile.ports.flatMap(({ role, ports }) => ports.map((port) => ({ port, role }))),
    checks: listCheckNames(profile),
    get peers() {
      return podContext.listOtherMembers().map(({ name }) => name);
    },
  };
  const ensemble = () =>
    getQueryResults().peers === null
      ? null
      : buildEnsembleStatusDocument(agent.report(), combineLatestMemberReports(viewSources));
  return {
    app: createSidecarHttpApp(agent, {
      ...sources,
      watched,
      stopAllowed: createStopAllowedHandler(stops),
      build: { version: readPackageVersion(), node: process.version },
      ensembleApi: Router().use(
        createEnsembleApiRouter({ transitions, onTransition, stopSignal, ensemble }),
        createPeerReportPollingRouter({ view: agent, stopSignal }),
      ),
      page: Router().use(
        createLazyRouter(['/', '/api/v1/stream'], async () =>
          (await import('../page/router.ts')).createPageRouter(page),
        ),
        createLazyRouter(['/runbook', '/runbook/:code'], async () => {
          const { createRunbookRouter } = await import('../page/runbook/router.ts');
          const { PROFILES_WITH_LOGS } = await import('../systems/logs.ts');
          return createRunbookRouter({
            builtInProfiles: [...PROFILES_WITH_LOGS.values()],
            profile: { ...PROFILES_WITH_LOGS.get(profile.name), ...profile },
            getReport: agent.report,
          });
        }),
      ),
    }),
    healthApp: createHealthApp(agent, {
      ...sources,
      watched,
      stopAllowed: createStopAllowedHandler(stops),
    }),
  };
}

/** Loads a router on its first request, so that an unused page costs no memory. */
function createLazyRouter(paths: string[], load: () => Promise<Router>): Router {
  const router = Router();
  let loaded: Promise<Router> | null = null;
  router.get(paths, async (request, response, next) => {
    loaded ??= load();
    const page = await loaded;
    page(request, response, next);
  });
  return router;
}
