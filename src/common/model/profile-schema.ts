import * as z from 'zod';
import { logRulesSchema } from './log-schema.ts';
import { statusQuerySchema } from './status-query-schema.ts';

const sentence = z.string('must be a string').trim().min(1, 'must not be empty');
const identifier = z
  .string('must be a string')
  .regex(
    /^[a-z][a-z0-9-]{0,30}$/,
    'must start with a letter and consist of at most 31 lowercase letters, digits and dashes',
  );
const flag = z.boolean('must be true or false');
const linkCount = z
  .int('must be a whole number of connections')
  .min(1, 'must be at least 1')
  .max(1000, 'must be at most 1000');
const milliseconds = z
  .int('must be a whole number of milliseconds')
  .min(1, 'must be at least 1')
  .max(3_600_000, 'must be at most 3600000 (one hour)');
const optional = sentence.nullable().default(null);
const defineEnum = <const T extends readonly string[]>(values: T) =>
  z.enum(values, `must be one of: ${values.join(', ')}`);

const perPair = z
  .strictObject(
    {
      least: linkCount.describe(
        'The minimum number of connections for two members to count as connected.',
      ),
      usual: linkCount.describe("The number of connections with the system's default settings."),
    },
    'must be a mapping of connection counts, such as {least: 1, usual: 1}',
  )
  .refine(
    ({ least, usual }) => usual >= least,
    'the value of "usual" must be greater than or equal to the value of "least"',
  )
  .describe(
    'The ESTABLISHED connections between two healthy members, per direction if bothWays is true.',
  );

const links = z
  .discriminatedUnion(
    'kind',
    [
      z.strictObject({ kind: z.literal('clients') }),
      z.strictObject({ kind: z.literal('hub'), perPair }),
      z.strictObject({ kind: z.literal('pairwise'), bothWays: flag, perPair }),
      z.strictObject({ kind: z.literal('short-lived') }),
    ],
    'the connection topology must be one of: clients, hub, pairwise, short-lived',
  )
  .describe(
    'The connections of a healthy cluster. clients: any number from any address. hub: each member is connected to the leader. pairwise: every two members are connected, and with bothWays each dials the other. short-lived: a connection lasts for one exchange and is never required. hub and pairwise also need perPair.',
  );

const portNumber = z
  .int('must be a port number')
  .min(1, 'must be a port number from 1 to 65535')
  .max(65_535, 'must be a port number from 1 to 65535');

const heartbeat = z.strictObject(
  {
    from: defineEnum(['every-peer', 'some-peer']).describe(
      'Which connected peers send heartbeats: every-peer, or some-peer, such as only the leader.',
    ),
    everyMs: milliseconds.describe(
      'The longest interval between two messages from an idle, healthy peer, in milliseconds.',
    ),
    timeoutMs: milliseconds.describe(
      'The timeout after which the system considers a silent peer dead, in milliseconds.',
    ),
  },
  'must be null or a mapping such as {from: every-peer, everyMs: 1000, timeoutMs: 10000}',
);

const port = z.strictObject(
  {
    role: identifier.describe(
      "The system's name for the port, used as a metric label and a check name.",
    ),
    ports: z
      .array(portNumber, 'must be a list of port numbers, such as [2181]')
      .min(1, 'must contain at least one port number')
      .describe('The port numbers. A listener on any one of them is enough.'),
    tlsPorts: z
      .array(portNumber, 'must be a list of port numbers, such as [2281]')
      .optional()
      .describe(
        'The port numbers on which the server expects TLS by convention. Without TLS settings, they get no status request. The default is the list in the built-in profile of the same system.',
      ),
    // `leader` means that only the elected leader opens the port. A follower may connect before the
    // port is open. In a service mesh, that early attempt causes another election.
    listens: defineEnum(['every-member', 'voters', 'leader', 'optional']).describe(
      'Which members listen on the port.',
    ),
    links,
    defaultBind: defineEnum(['wildcard', 'pod', 'loopback']).describe(
      'The address that the server binds by default.',
    ),
    title: sentence.describe('The name of the port in messages.'),
    mayBeIdleCut: flag.describe('Whether an idle connection can be closed without harm.'),
    usesHttp: flag
      .optional()
      .describe('Whether the members use HTTP on this port, so that a mesh may treat it as HTTP.'),
    heartbeat: heartbeat
      .nullable()
      .default(null)
      .describe(
        'How often idle members send heartbeats on this port, and when they time out. Set it only for the quorum port, or for a short-lived port on which the members send heartbeats to an elected coordinator. Leave it null if idle members send nothing.',
      ),
    alsoUsedBy: sentence
      .optional()
      .describe(
        "A description of the non-members that also connect to this port, such as client agents. If it is set, an inbound connection counts only if it comes from a member's address, or from an address that the local server also connects to.",
      ),
    clientLimit: z
      .strictObject({
        setting: sentence.describe(
          'The name of the server setting that limits the connections per client.',
        ),
        default: z
          .int('must be a whole number')
          .min(1, 'must be greater than 0')
          .describe('The connection limit that applies if the server does not configure one.'),
      })
      .optional()
      .describe(
        "The server's limit of connections from one client address. quorum-probe warns if a client reaches it.",
      ),
    closedWhile: sentence
      .optional()
      .describe('A sentence that says when a running server keeps the port closed.'),
  },
  'must be a mapping with the keys role, ports, listens, links, defaultBind, title and mayBeIdleCut',
);

const rule = z
  .discriminatedUnion(
    'kind',
    [
      z.strictObject({
        kind: z.literal('hub'),
        port: identifier,
        election: identifier,
        relayPort: portNumber
          .optional()
          .describe(
            'The port number on which followers relay commits to observers. It must be one of the numbers of the role that `port` names. A member that listens on it is not necessarily the leader.',
          ),
      }),
      // In a `star` topology, each follower is connected to the leader, but all voting members
      // listen on the port. The leader is therefore identified by the direction of the connections.
      // `dials` says whether the leader or the followers open the connections.
      z.strictObject({
        kind: z.literal('star'),
        port: identifier,
        dials: defineEnum(['followers', 'leader']).default('followers'),
      }),
      // `pairwise` requires connections to a majority of the voting members. `voters: moving` means
      // that a failover changes which members vote, but not how many.
      z.strictObject({
        kind: z.literal('pairwise'),
        port: identifier,
        voters: defineEnum(['fixed', 'moving']),
      }),
      z.strictObject({ kind: z.literal('gossip'), port: identifier }),
      z.strictObject({ kind: z.literal('none') }),
    ],
    'the kind of quorum rule must be one of: hub, star, pairwise, gossip, none',
  )
  .describe(
    'The quorum rule. hub: members connect to the leader, and only the leader listens on port. star: members are connected to the leader, every voter listens, and dials says who opens the connections. pairwise: a member needs connections to a majority of the voters. gossip: there is no majority, and one responding peer is enough. none: only the listeners are checked.',
  );

const advice = z
  .strictObject(
    {
      listenEverywhere: sentence.describe(
        'The setting that makes the server listen on all addresses.',
      ),
      memberList: sentence.describe("Where the server's member list is configured."),
      keepalive: sentence.nullable().describe('How to enable TCP keepalive on idle connections.'),
      memberListChanges: optional.describe(
        "How to keep quorum-probe's member list up to date if the cluster's members change at run time.",
      ),
      resolvesNames: optional.describe("When the server resolves a member's DNS name again."),
      staleAddress: optional.describe(
        "A sentence that says how to make the server forget a peer's old address.",
      ),
      staleAddressNeedsQuorum: z
        .boolean('must be true or false')
        .optional()
        .describe(
          'Set this to true if the advice in staleAddress works only with a quorum. `diagnose` then leaves it out while there is none.',
        ),
      stalePrimary: sentence
        .optional()
        .describe(
          "Sentences that say how to repair a replica that still dials its primary's old address.",
        ),
      recoveryGuide: sentence
        .optional()
        .describe(
          "The URL of the system's own procedure for the case that a majority has lost its data.",
        ),
      replacementGuide: sentence
        .optional()
        .describe(
          "The URL of the system's own procedure for replacing one member of a working cluster. It must not force a quorum.",
        ),
      givesUp: optional.describe(
        'A phrase that says when a server without a majority stops serving, such as "after its election timeout". It must start with "after" or "when".',
      ),
      discardData: sentence
        .optional()
        .describe(
          "How to move a member's data aside so that it copies the data from the others, as a phrase that starts with a verb. Set this only if a member without data can also help to restore a lost quorum. Otherwise `diagnose` starts no such member while there is no quorum.",
        ),
      acceptWorkAgain: sentence
        .optional()
        .describe(
          'Sentences that say how to make a server accept work again after its status has reported a warning.',
        ),
      rejoinPrimary: sentence
        .optional()
        .describe(
          'Sentences that say how to read and correct the primary that a voter names, if the voters watch separate data servers.',
        ),
      joinCluster: sentence
        .optional()
        .describe('Sentences that say how to add a server that knows no other member.'),
      excludeReplica: sentence
        .optional()
        .describe('A sentence that says how to keep the voters from promoting a replica.'),
      announceReplica: sentence
        .optional()
        .describe(
          'Sentences that say how to correct the address at which the voters look for a replica.',
        ),
      rejectedLogin: sentence
        .optional()
        .describe('Sentences that say which kind of user the status request needs.'),
      readinessCheck: sentence
        .optional()
        .describe(
          'A sentence about the usual reason why a readiness check of a working server fails.',
        ),
      ambientElections: sentence
        .optional()
        .describe(
          "Sentences that say how to avoid slow elections in Istio's ambient mode. Set this only if a follower gives up after a proxy has accepted and closed its connection to a new leader.",
        ),
      rolloutWithoutStatus: sentence
        .optional()
        .describe(
          'Sentences that rollout adds to its refusal if no server responds to the status request. They say what else rollout cannot check, and what to do about that.',
        ),
      rolloutWithClientData: sentence
        .optional()
        .describe(
          "Sentences that say which replication of the clients' data rollout does not wait for, and what to do about that. rollout prints them unless all servers run and none holds such data. If nothing shows a copy of that data (see dataCheck), they are part of its refusal.",
        ),
      withoutQuorum: sentence
        .default('Writes and consistent reads fail.')
        .describe('What the loss of the quorum means for clients, in a sentence.'),
    },
    'must be a mapping with the keys listenEverywhere, memberList and keepalive',
  )
  .describe(
    'System-specific phrases that quorum-probe inserts into the causes and remedies that it reports.',
  );

/**
 * The schema of a profile, which describes the ports and the quorum rule of one clustered system.
 * It applies to both built-in profiles and users' YAML files.
 */
export const profileSchema = z
  .strictObject(
    {
      name: identifier.describe('The name of the profile in reports and labels.'),
      title: sentence.describe('The display name of the system.'),
      ports: z.array(port, 'must be a list of ports').min(1, 'must contain at least one port'),
      quorum: rule,
      dataCheck: defineEnum(['vote', 'status', 'none'])
        .optional()
        .describe(
          "What shows that another complete copy of a pod's data exists before that pod stops. vote: every voter holds all data. status: the server's status shows it. none: nothing does, so no stop is called safe. If all client ports are optional, a pod holds data only while it listens on one of them. The default is none with advice.rolloutWithClientData, status if the status can show a risk in a stop, and otherwise vote, unless a built-in profile of the same system shows that the vote does not cover the data.",
        ),
      advice,
      ownWord: defineEnum(['srvr'])
        .nullish()
        .describe(
          'srvr stands for a status query with that command on the client port. Use status instead.',
        ),
      status: statusQuerySchema
        .optional()
        .describe(
          'How --ask server queries the status of the local server. Without it, quorum-probe checks connectivity only.',
        ),
      logs: logRulesSchema.optional(),
      ready: sentence.describe(
        'One sentence that states the conditions under which a member of this system is ready.',
      ),
      checkedAgainst: optional.describe('The real servers with which the profile was tested.'),
      rolloutCheckedAgainst: sentence
        .nullable()
        .optional()
        .describe(
          'The real servers that `rollout` has replaced under writes without losing one. Without this key, `rollout` prints a warning.',
        ),
    },
    'must be a mapping with the keys name, title, ports, quorum, advice and ready',
  )
  .meta({ title: 'quorum-probe profile' });

/** The profile's JSON Schema, draft 2020-12, for editors and programs that write profiles. */
export function buildProfileJsonSchema(): unknown {
  // The input schema describes a file, in which fields with a default are optional.
  return z.toJSONSchema(profileSchema, { io: 'input' });
}
