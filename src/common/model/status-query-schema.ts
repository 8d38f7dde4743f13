import * as z from 'zod';
import { REFUSAL_CODES } from '../problems/write-effects.ts';
import { SERVER_ROLES } from './vocabulary.ts';

const text = z.string('must be a string').trim().min(1, 'must not be empty');

const field = z
  .string('must name a response field, such as health.json.state')
  .regex(
    /^[a-z][a-zA-Z0-9-]*\.(?:code|text|json(?:\.[^.]+)*)$/,
    'must have the form REQUEST.code, REQUEST.text or REQUEST.json.KEY, where REQUEST is the name of a request',
  );

function isRegExp(source: string): boolean {
  try {
    new RegExp(source);
    return true;
  } catch {
    return false;
  }
}

const pattern = z
  .string('must be a regular expression in quotes')
  .refine(isRegExp, 'is not a valid regular expression');

const port = z
  .union(
    [text, z.int().min(1).max(65_535)],
    'must be a port number or the role of a port in this profile, such as client',
  )
  .describe(
    "The port to query, either as a number or as the role of an entry in the profile's ports list, such as client.",
  );

const path = z
  .string('must be a URL path, such as /health')
  .regex(/^\/[!-~]*$/, 'must be a URL path that starts with / and has no spaces');

const conditions = z.record(
  field,
  pattern,
  'must be a mapping whose keys have the form REQUEST.code, REQUEST.text or REQUEST.json.KEY',
);

const login = z.strictObject(
  {
    path,
    usernameKey: text.describe('The JSON key for the user name in the login request.'),
    passwordKey: text.describe('The JSON key for the password in the login request.'),
    tokenKey: text.describe('The JSON key that holds the token in the response.'),
    deniedText: pattern
      .optional()
      .describe(
        'A regular expression for the whole body of an error response that means a denied request, although its HTTP status is not 401 or 403.',
      ),
  },
  'must be a mapping with the keys path, usernameKey, passwordKey and tokenKey',
);

const request = z.strictObject(
  {
    name: text.describe(
      'The name of the request. Rules use it to refer to the response, as in health.json.state for a request named health.',
    ),
    path,
    replacement: z
      .strictObject({ onWarning: text, path }, 'must be a mapping with the keys onWarning and path')
      .optional()
      .describe(
        'The path to use after a response had a Warning header that contains the text onWarning. It avoids a parameter that only some releases deprecate.',
      ),
    when: conditions
      .optional()
      .describe(
        'The request is sent only if the responses to earlier requests match these regular expressions. The first request is always sent.',
      ),
    body: text.optional().describe('A JSON body. If it is set, the method is POST instead of GET.'),
    intervalMs: z
      .int('must be a whole number of milliseconds')
      .min(0, 'must be at least 0')
      .optional()
      .describe(
        'How long the response is cached, in milliseconds. The first request in the list is never cached.',
      ),
  },
  'must be a mapping with the keys name and path',
);

const rule = z.strictObject(
  {
    when: conditions.describe(
      'Maps response fields, such as health.code, to regular expressions. The rule applies if each expression matches the whole value of its field.',
    ),
    state: z
      .enum(
        ['serving', 'not-serving', 'unauthorized', 'unknown'],
        'must be one of: serving, not-serving, unauthorized, unknown',
      )
      .optional(),
    reason: text
      .optional()
      .describe(
        'A clause that explains why the server is in this state, such as "the server has no leader".',
      ),
    role: z.enum(SERVER_ROLES, `must be one of: ${SERVER_ROLES.join(', ')}`).optional(),
    warning: text
      .optional()
      .describe(
        'A message that explains why the server rejects some requests although it is serving, such as a full database.',
      ),
    blocksWrites: z
      .boolean('must be true or false')
      .optional()
      .describe(
        "True if this rule's warning means that writes fail through every member, which raises a critical alert. It is the same as refusal: writes-refused.",
      ),
    refusal: z
      .enum(REFUSAL_CODES, `must be one of: ${REFUSAL_CODES.join(', ')}`)
      .optional()
      .describe(
        "The fixed code of this rule's warning. It decides whether writes count as failing, and which reason the alert has.",
      ),
    stopRisk: text.optional().describe('Explains why the server must not be stopped now.'),
    routine: z
      .boolean()
      .optional()
      .describe(
        "Whether this rule's stopRisk is a part of normal operation. It then holds a stop, but causes no finding.",
      ),
    noQuorum: text
      .optional()
      .describe(
        'A clause that explains why the servers form no quorum in this configuration, such as "the server uses external storage". The connections between members are then not checked.',
      ),
  },
  'must be a mapping with keys such as "when" and "state"',
);

const members = z.strictObject(
  {
    list: field.describe('The field that holds the list of members.'),
    address: text.describe(
      'The JSON key that holds the address in each entry of the member list. Its value can be a URL, HOST:PORT, or a list of either.',
    ),
    id: text
      .optional()
      .describe(
        'The JSON key that holds the ID in each entry of the member list. The ID is compared with selfId and leaderId.',
      ),
    nonVoterWhen: z
      .record(text, pattern)
      .optional()
      .describe(
        'Maps JSON keys of a member list entry to regular expressions. If all of them match, the member does not vote.',
      ),
    activePeersMetric: z
      .strictObject(
        {
          request: text,
          name: z.string().regex(/^[a-zA-Z_:][\w:]*$/, 'must be a metric name'),
          idLabel: z.string().regex(/^[a-zA-Z_]\w*$/, 'must be a label name'),
        },
        'must be a mapping with the keys "request", "name" and "idLabel"',
      )
      .optional()
      .describe(
        "A Prometheus gauge in the response to that request. It is 0 for a member whose connections the server does not use, and its label has the member's ID in hexadecimal. Such a member does not count as a vote.",
      ),
    rejoinsWithoutVote: z
      .boolean('must be true or false')
      .optional()
      .describe(
        'Set this to true if a restarted server serves for a while before it votes again. A rollout then waits for that vote, and no stop is safe while the list cannot be read.',
      ),
  },
  'must be a mapping with the keys "list" and "address"',
);

const activeVoters = z.strictObject(
  {
    ids: field.describe("The field that holds the list of the voters' IDs."),
    nodes: field.describe('The field that maps the ID of each member to an object.'),
    address: text.describe('The JSON key that holds IP:PORT in each of those objects.'),
  },
  'must be a mapping with the keys "ids", "nodes" and "address"',
);

const shards = z.strictObject(
  {
    health: field.describe(
      'The field that is green if all copies are active, yellow if a replica is missing, and red if a shard has no active copy.',
    ),
    primaries: field.describe('The field that holds the number of active primary shards.'),
    copies: field.describe('The field that holds the number of active primary and replica shards.'),
    replicas: z
      .strictObject(
        {
          indices: field.describe('The field that maps the name of each index to an object.'),
          count: text.describe('The JSON key that holds the number of replicas in each object.'),
        },
        'must be a mapping with the keys "indices" and "count"',
      )
      .optional()
      .describe('The replicas of each index, if the indices can differ in their number.'),
  },
  'must be a mapping with the keys "health", "primaries" and "copies"',
);

const httpQuery = z.strictObject({
  protocol: z.literal('http'),
  port,
  requests: z
    .array(request, 'must be a list of requests')
    .min(1, 'must contain at least one request')
    .max(8, 'must contain at most 8 requests')
    .describe(
      'The HTTP requests to send to the local server. The first one must get a response. The others add details and may fail.',
    ),
  rules: z
    .array(rule, 'must be a list of rules')
    .min(1, 'must contain at least one rule')
    .describe(
      'The rules that derive the server status from the responses. Each of state, role, warning, stopRisk and noQuorum comes from the first matching rule that sets it.',
    ),
  login: login
    .optional()
    .describe(
      'The request that exchanges the user name and password of basic_auth for a token. It is sent if the server denies an optional request.',
    ),
  asksPeer: z
    .boolean('must be true or false')
    .optional()
    .describe(
      'Set this to true if the server asks another member before it responds. A timeout then does not count as a hang, and the requests are sent less often.',
    ),
  testsNewConnections: z
    .boolean('must be true or false')
    .optional()
    .describe(
      'Set this to true to repeat the first request on a new connection every 10 s. Writes count as failing if no member accepts one. The result does not affect readiness.',
    ),
  clusterId: field.optional().describe("The field that holds the cluster's ID."),
  leader: field.optional().describe("The field that holds the leader's URL or HOST:PORT."),
  selfId: field.optional().describe("The field that holds this server's member ID."),
  leaderId: field.optional().describe("The field that holds the leader's member ID."),
  members: members.optional(),
  shards: shards
    .optional()
    .describe(
      'The fields that show whether the data has a second copy. With dataCheck: status, a stop is safe only if it has.',
    ),
  activeVoters: activeVoters
    .optional()
    .describe(
      'The members that currently vote, if the cluster chooses them among the eligible members. With the quorum rule pairwise and at least three such voters, a member that reaches the leader and a majority of them is in a quorum. A stop still needs a majority of all eligible members.',
    ),
});

/** The `status` section of a profile: how `--ask server` queries the local server. */
export const statusQuerySchema = z.discriminatedUnion(
  'protocol',
  [
    httpQuery,
    z.strictObject({
      protocol: z.enum([
        'zookeeper',
        'clickhouse-keeper',
        'redis-cluster',
        'redis-sentinel',
        'kafka',
        'cassandra',
      ]),
      port,
    }),
  ],
  'the status protocol must be one of: http, zookeeper, clickhouse-keeper, redis-cluster, redis-sentinel, kafka, cassandra',
);
