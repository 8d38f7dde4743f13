import { createServer, type Server } from 'node:http';
import type { TestContext } from 'node:test';
import { getField, getList, getString } from '../../../../src/common/util/pure/json-fields.ts';

/** The part of a test context that registers cleanup functions. */
export type TestCleanup = Pick<TestContext, 'after'>;

/** The response to each admin request. */
export interface FakeAdminResponses {
  readonly serverInfo: unknown;
  readonly clusters: unknown;
  readonly listeners: unknown;
  readonly statuses?: unknown;
}

/**
 * Starts an admin interface that filters like Envoy 1.40, and resolves to its port. `name_regex`
 * must match a whole name, `filter` can match a part, and empty lists are omitted.
 */
export async function startFakeAdmin(
  t: TestCleanup,
  responses: FakeAdminResponses,
): Promise<number> {
  const server = createFakeAdmin(responses);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

export function createFakeAdmin(responses: FakeAdminResponses): Server {
  return createServer((request, response) => {
    const url = new URL(request.url ?? '/', 'http://127.0.0.1');
    response.end(JSON.stringify(buildResponse(url, responses) ?? {}));
  });
}

export function buildResponse(
  { pathname, searchParams }: URL,
  responses: FakeAdminResponses,
): unknown {
  if (pathname === '/server_info') return responses.serverInfo;
  if (pathname === '/clusters') {
    const filter = new RegExp(searchParams.get('filter') ?? '');
    const left = getList(responses.statuses, 'cluster_statuses').filter((status) =>
      filter.test(getString(status, 'name') ?? ''),
    );
    return left.length === 0 ? {} : { cluster_statuses: left };
  }
  const whole = new RegExp(`^(?:${searchParams.get('name_regex') ?? '.*'})$`);
  const dump =
    searchParams.get('resource') === 'dynamic_listeners' ? responses.listeners : responses.clusters;
  if (!Array.isArray(getField(dump, 'configs'))) return dump;
  const left = getList(dump, 'configs').filter((config) =>
    whole.test(getString(getField(config, 'cluster') ?? config, 'name') ?? ''),
  );
  return left.length === 0 ? {} : { configs: left };
}
