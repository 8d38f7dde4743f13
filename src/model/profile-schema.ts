import * as z from 'zod';
import { statusQuerySchema } from './status-query-schema.ts';

const sentence = z.string('write a text').trim().min(1, 'is empty; write a text');
const identifier = z
  .string('write a word')
  .regex(/^[a-z][a-z0-9-]{0,30}$/, 'write small letters, digits and dashes, a letter first');
const flag = z.boolean('write true or false');
const linkCount = z
  .int('write a whole number of links')
  .min(1, 'write at least 1')
  .max(1000, 'write at most 1000');
const milliseconds = z
  .int('write a whole number of milliseconds')
  .min(1, 'write at least 1')
  .max(3_600_000, 'write at most 3600000');
const optional = sentence.nullable().default(null);
const defineEnum = <const T extends readonly string[]>(values: T) =>
  z.enum(values, `write one of ${values.join(', ')}`);

const perPair = z
  .strictObject(
    {
      least: linkCount.describe('With fewer the two are not linked.'),
      usual: linkCount.describe("As many as there are with the system's defaults."),
    },
    'write least: 1 and usual: 1 under it',
  )
  .refine(({ least, usual }) => usual >= least, 'usual is below least; raise usual or lower least')
  .describe('ESTABLISHED links of one healthy pair, of each direction with bothWays.');

const links = z
  .discriminatedUnion(
    'kind',
    [
      z.strictObject({ kind: z.literal('clients') }),
      z.strictObject({ kind: z.literal('hub'), perPair }),
      z.strictObject({ kind: z.literal('pairwise'), bothWays: flag, perPair }),
      z.strictObject({ kind: z.literal('short-lived') }),
    ],
    'write a kind: one of clients, hub, pairwise, short-lived',
  )
  .describe(
    'How healthy links look. clients: any number from anywhere; hub: between each member and the leader; pairwise: between each two members, whichever end dialled, or with bothWays each end dials the other; short-lived: opened for one exchange and never waited for. hub and pairwise have perPair: the least and the usual number of ESTABLISHED links of one pair, of each direction with bothWays.',
  );

const portNumber = z
  .int('write a port number')
  .min(1, 'write a port from 1 to 65535')
  .max(65_535, 'write a port from 1 to 65535');

const heartbeat = z.strictObject(
  {
    from: defineEnum(['every-peer', 'some-peer']).describe(
      'Which peers send it: every-peer that this member is linked with, or some-peer of them, such as the leader.',
    ),
    everyMs: milliseconds.describe(
      'The most milliseconds between two messages of a healthy peer that has nothing else to send.',
    ),
    bearsMs: milliseconds.describe(
      "After how many milliseconds of a peer's silence the system itself gives the peer up.",
    ),
  },
  'write from: every-peer, everyMs: 1000 and bearsMs: 10000 under it, or null',
);

const port = z.strictObject(
  {
    role: identifier.describe("The system's own name for it, used as metric label and check name."),
    ports: z
      .array(portNumber, 'write a list of port numbers, such as [2181]')
      .min(1, 'is empty; write the port numbers')
      .describe('Any of these is enough.'),
    // Followers dial a leader's port before it is open, which the proxies of a mesh turn into a new election.
    listens: defineEnum(['every-member', 'voters', 'leader', 'optional']).describe(
      'Who listens there.',
    ),
    links,
    defaultBind: defineEnum(['wildcard', 'pod', 'loopback']).describe(
      'Where it listens by default.',
    ),
    title: sentence.describe('Its name for operators.'),
    mayBeIdleCut: flag.describe('Whether a healthy link may be closed because it is idle.'),
    heartbeat: heartbeat
      .nullable()
      .default(null)
      .describe('On the port that carries the quorum; null if silence means nothing there.'),
    alsoUsedBy: sentence
      .optional()
      .describe(
        'Who uses a port between members besides those that vote, such as client agents. Then a connection that came in counts only from the address of a member, or from one that this server dials too.',
      ),
    closedWhile: sentence
      .optional()
      .describe('In which state a running server keeps the port closed, in a sentence.'),
  },
  'write a mapping with role, ports, listens and so on',
);

const rule = z
  .discriminatedUnion(
    'kind',
    [
      z.strictObject({ kind: z.literal('hub'), port: identifier, election: identifier }),
      // Where followers dial, more links come in to the leader than go out; where the leader dials, the reverse.
      z.strictObject({
        kind: z.literal('star'),
        port: identifier,
        dials: defineEnum(['followers', 'leader']).default('followers'),
      }),
      // `moving`: as many vote as are no observers, but which of the members changes with each failover.
      z.strictObject({
        kind: z.literal('pairwise'),
        port: identifier,
        voters: defineEnum(['fixed', 'moving']),
      }),
      z.strictObject({ kind: z.literal('gossip'), port: identifier }),
      z.strictObject({ kind: z.literal('none') }),
    ],
    'write a kind: one of hub, star, pairwise, gossip, none',
  )
  .describe(
    'What makes a majority. hub: links with the leader, who alone listens on port; star: the same where every voter listens, and dials says whether the followers (the default) or the leader open these links; pairwise: links with a majority of the voters; gossip: no majority, one peer must answer; none: the listeners are all there is to see.',
  );

const advice = z
  .strictObject(
    {
      listenEverywhere: sentence.describe('The setting that makes it listen on all addresses.'),
      memberList: sentence.describe('Where the server reads who the other members are.'),
      keepalive: sentence
        .nullable()
        .describe('How to switch keepalive on for links that carry nothing for long.'),
      memberListChanges: optional.describe(
        'What to do so that the probes follow a member list that changes at run time.',
      ),
      resolvesNames: optional.describe("When a server looks a member's name up again."),
      staleAddress: optional.describe(
        'How to make a server drop an address that its peer no longer has, in a sentence.',
      ),
      givesUp: optional.describe(
        'When a server without a majority gives up; begins with after or when.',
      ),
      withoutQuorum: sentence
        .default('Writes and consistent reads fail.')
        .describe('What the loss of the quorum means for clients, in a sentence.'),
    },
    'write listenEverywhere, memberList and keepalive under it',
  )
  .describe("The system's own settings, as findings name them.");

/** A clustered system, as data for the one engine and as a file holds it. */
export const profileSchema = z
  .strictObject(
    {
      name: identifier.describe('Its name in reports.'),
      title: sentence.describe('Its name for people.'),
      ports: z.array(port, 'write a list of ports').min(1, 'is empty; write at least one port'),
      quorum: rule,
      advice,
      ownWord: defineEnum(['srvr'])
        .nullable()
        .default(null)
        .describe(
          'The command by which a server reports its own state on its client port, for --ask; null if it has none.',
        ),
      status: statusQuerySchema
        .optional()
        .describe(
          'How --ask server queries the status of the local server. Without it, the probe checks connectivity only.',
        ),
      ready: sentence.describe('What readiness means, in one sentence.'),
      checkedAgainst: optional.describe('Against which servers the profile was checked.'),
    },
    'write a mapping with name, title, ports, quorum, advice and ready',
  )
  .meta({ title: 'quorum-probe profile' });

/** The profile's JSON Schema, draft 2020-12, for editors and programs that write profiles. */
export function buildProfileJsonSchema(): unknown {
  // Of what a file may hold: fields with a default may be left out.
  return z.toJSONSchema(profileSchema, { io: 'input' });
}
