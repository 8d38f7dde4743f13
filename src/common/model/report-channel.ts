/**
 * The endpoint on which sidecars poll each other's health reports over a persistent connection.
 * Reusing the connection avoids a new TCP handshake every second.
 *
 * The client sends a newline, and the server responds with one line of JSON that holds the report
 * fields that peers use. If those fields are unchanged, the server sends only the timestamp.
 *
 * Sidecars poll instead of pushing, because a response proves that the network works both ways.
 */
export const PEER_REPORT_POLLING_ENDPOINT = {
  path: '/api/v1/report/channel',
  protocol: 'quorum-probe.v1',
};
