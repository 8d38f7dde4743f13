/**
 * The HTTP path and upgrade protocol of the persistent connection over which sidecars poll each
 * other's health reports. It avoids the cost of a new HTTP connection every second. The client
 * sends one newline per request and receives one line. That line is the report as JSON, or only the
 * report's timestamp if no field that peers read has changed since the previous response.
 *
 * It uses polling rather than server push, because only a response to a request proves that the
 * network works in both directions.
 */
export const PEER_REPORT_POLLING_ENDPOINT = {
  path: '/api/v1/report/channel',
  protocol: 'quorum-probe.v1',
};
