import type { RequestHandler } from 'express';
import type { SidecarStateReader } from '../../common/model/agent-view.ts';

/** Creates a middleware that brings the report's counts up to date before a handler reads them. */
export function createRefreshHandler(
  view: SidecarStateReader,
  options: { readonly isRepeated: boolean },
): RequestHandler {
  return async (request, _response, next) => {
    await view.refresh(options);
    // A stream or a hold would never learn that its client has gone in the meantime.
    if (!request.socket.destroyed) next();
  };
}
