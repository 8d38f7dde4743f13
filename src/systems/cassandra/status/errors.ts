/** Maps Cassandra's error responses (`ExceptionCode` in its source) to a status. */

interface ErrorMeaning {
  /** No error means "not serving", because a rejected status request does not show that clients fail too. */
  readonly state: 'unauthorized' | 'unknown';
  readonly reason: string;
  readonly unsupportedRemedy?: string;
}

/** A rule applies if its code and its message match. An absent condition matches every error. */
interface ErrorRule extends ErrorMeaning {
  readonly code?: number;
  readonly message?: RegExp;
}

const CODES = {
  serverError: 0x0000,
  protocolError: 0x000a,
  badCredentials: 0x0100,
  overloaded: 0x1001,
  bootstrapping: 0x1002,
  unauthorized: 0x2100,
  invalid: 0x2200,
};

/** The first matching rule applies. */
const ERROR_RULES: readonly ErrorRule[] = [
  {
    message: /^Unable to perform auth/,
    state: 'unknown',
    reason: 'too few replicas of system_auth answer to check the login',
  },
  // MutualTlsAuthenticator returns these messages.
  {
    code: CODES.badCredentials,
    message:
      /^(?:Certificate identity|No certificate|Invalid or not supported certificate|Unable to extract client identity)/,
    state: 'unauthorized',
    reason: 'the server does not accept the client certificate as a login',
  },
  {
    code: CODES.badCredentials,
    state: 'unauthorized',
    reason: 'the server rejected the user name or password',
  },
  // ClientState.validateLogin reports these two restrictions with the code of a missing permission.
  {
    code: CODES.unauthorized,
    message: /^You do not have access to this datacenter/,
    state: 'unauthorized',
    reason: 'the role is limited to other datacenters (ACCESS TO DATACENTERS)',
  },
  {
    code: CODES.unauthorized,
    message: /^You do not have access from this IP/,
    state: 'unauthorized',
    reason: 'the role is limited to other client addresses (ACCESS FROM CIDRS)',
  },
  {
    code: CODES.unauthorized,
    message: /no SELECT/,
    state: 'unauthorized',
    reason: 'the role lacks the SELECT permission on system_views.gossip_info',
  },
  { code: CODES.unauthorized, state: 'unauthorized', reason: 'the server denied the status query' },
  {
    code: CODES.invalid,
    message: /does not exist|doesn't exist|unconfigured table/,
    state: 'unknown',
    reason: 'the server has no table system_views.gossip_info, which Cassandra 4.1 added',
    unsupportedRemedy:
      'Upgrade to Cassandra 4.1 or later. Until then, check nodetool status before each restart.',
  },
  { code: CODES.overloaded, state: 'unknown', reason: 'the server is overloaded' },
  { code: CODES.bootstrapping, state: 'unknown', reason: 'the server is still bootstrapping' },
  { code: CODES.serverError, state: 'unknown', reason: 'the server had an internal error' },
  { code: CODES.protocolError, state: 'unknown', reason: 'the server reported a protocol error' },
];

/** The server's message is not passed on, because it can contain the user name. */
export function explainError(code: number, message: string): ErrorMeaning {
  const known = ERROR_RULES.find(
    (rule) => (rule.code ?? code) === code && (rule.message?.test(message) ?? true),
  );
  return (
    known ?? { state: 'unknown', reason: `the server returned the error 0x${code.toString(16)}` }
  );
}
