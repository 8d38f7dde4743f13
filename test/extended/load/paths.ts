/** All paths that do not stream. */
export const READ_PATHS: readonly string[] = [
  '/metrics',
  '/api/v1/report',
  '/',
  '/readyz?verbose',
  '/livez',
  '/api/v1/events',
  '/api/v1/report/schema',
  '/api/v1/ensemble',
  '/healthz',
];

/** Paths that stream server-sent events. */
export const STREAM_PATHS: readonly string[] = ['/api/v1/events', '/api/v1/stream'];
