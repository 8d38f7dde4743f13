import * as z from 'zod';
import { LINK_STATES, MESH_KINDS } from './link.ts';
import {
  LOOPBACK_CAUSES,
  MEMBER_ROLES,
  MTLS_MODES,
  REACHES,
  SERVER_MODES,
  STOP_STATES,
  VERDICTS,
} from './vocabulary.ts';

/** What a stranger may have written is made fit for a terminal as it is read. */
export const printableText = z
  .string()
  .max(8_192)
  .transform((text) => text.replace(/\p{C}/gu, '?'));
export const printableLines = z.array(printableText).max(512);
export const addressSchema = z.string().regex(/^[0-9a-fA-F:.]{2,45}$/);
export const countSchema = z.int().nonnegative();
const port = z.int().min(0).max(65_535);

/** What a server reports on itself in answer to `srvr`. */
const servingResponseSchema = z.strictObject({
  kind: z.literal('serving'),
  mode: z.enum(SERVER_MODES),
  /** Release only, such as `3.8.4`: without the commit, fit for a label. */
  version: printableText,
  /** Last transaction processed, `0x` and up to 16 hexadecimal digits. */
  zxid: printableText,
  outstanding: countSchema,
  connections: countSchema,
  nodeCount: countSchema,
  latencyMs: z.strictObject({ min: z.number(), avg: z.number(), max: z.number() }),
  received: countSchema,
  sent: countSchema,
});

export const srvrResponseSchema = z.discriminatedUnion('kind', [
  servingResponseSchema,
  z.strictObject({ kind: z.literal('not-serving') }),
  z.strictObject({ kind: z.literal('not-whitelisted') }),
  z.strictObject({
    kind: z.literal('failed'),
    reason: z.enum([
      'timeout',
      'refused',
      'reset',
      'too-long',
      'empty',
      'not-understood',
      'unreachable',
    ]),
    detail: printableText,
  }),
]);

/** How the mesh's proxy hands a port's inbound connections to the application. */
const delivery = z.union([
  /** To 127.0.0.1 or ::1, where a listener on the pod's address alone is not found. */
  z.strictObject({ kind: z.literal('loopback'), address: addressSchema, port }),
  /** To a fixed address of the pod. */
  z.strictObject({ kind: z.literal('fixed-address'), address: addressSchema, port }),
  /** To the address that was dialled; from 127.0.0.6 or ::6 where the proxy sets its source. */
  z.strictObject({ kind: z.literal('original-destination'), source: addressSchema.nullable() }),
  z.strictObject({
    kind: z.enum([
      /** To a unix socket of the pod. */
      'unix',
      /**
       * No Service names the port: the catch-all cluster delivers to the address that was dialled. Before Istio 1.31
       * so it is after a restart of istiod, too (https://github.com/istio/istio/issues/58125).
       */
      'catch-all',
      /** The redirection leaves the port out: peers reach the application without the proxy. */
      'not-captured',
      'unknown',
    ]),
  }),
]);

/** A resource of the mesh, such as a Sidecar. */
const resource = z.strictObject({ namespace: printableText, name: printableText });

const envoyPort = z.strictObject({
  delivery,
  mtls: z.enum(MTLS_MODES),
  /** Which settings may have led to a loopback delivery; empty where there is none. */
  causes: z.array(z.enum(LOOPBACK_CAUSES)).max(8),
  /** The Sidecar whose ingress gave the port its listener; `null` where there is none, or it is not named. */
  sidecar: resource.nullable(),
  // Folders that earlier releases saved have none of the following.
  /** As what the proxy reads what comes in. */
  protocol: z.enum(['tcp', 'http', 'unknown']).default('unknown'),
  /** Whether the proxy tries again while the server does not listen yet; `null` where that is not known. */
  triesAgain: z.boolean().nullable().default(null),
  /** What leaves the pod for the same port of the other members, and the DestinationRule that has a say in it. */
  sending: z
    .strictObject({
      /** `past`: the redirection leaves the port out, and the server's own bytes go out. */
      kind: z.enum(['tls', 'plain', 'past', 'unknown']),
      rule: resource.nullable(),
    })
    .default({ kind: 'unknown', rule: null }),
});

/** What the mesh's proxy says of itself; a part that could not be had is `unknown` or `null`. */
export const envoyResponseSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('answered'),
    version: printableText.nullable(),
    istioVersion: printableText.nullable(),
    /**
     * Whether the proxy names the pod's annotations, which leave ports out of the redirection. Istiod
     * itself does not read them: without them its word on a port may be of no effect.
     */
    redirection: z.enum(['told', 'not-told']),
    /** By watched port. */
    ports: z
      .array(z.tuple([port, envoyPort]))
      .max(64)
      .transform((ports) => new Map(ports)),
    /** Connections to one peer that the proxy tried and failed to open: as many as it last showed, or showed at most. */
    connectFailures: z
      .array(z.strictObject({ address: addressSchema, port, failures: countSchema }))
      .max(512)
      .nullable(),
    /** Parts that could not be had, and why. */
    missing: printableLines,
    /** Parts among them whose answer was too long to be read: it will be so the next time. */
    tooLong: z.array(z.enum(['listeners', 'clusters', 'peers'])).max(3),
  }),
  z.strictObject({ kind: z.literal('failed'), reason: printableText }),
]);

/** The entries of a list that were understood; only where they are all does a missing one say anything. */
const definePartialList = <Entry extends z.ZodType>(entry: Entry) =>
  z.strictObject({ entries: z.array(entry).max(512), isWhole: z.boolean() });

/**
 * What is taken from the report of another member's probe; whatever else it holds is left out. The probe
 * may be of another release: what is not understood is `null`, `unknown` or missing from a list.
 */
export const memberReportSchema = z.strictObject({
  /** `other`: of another `schemaVersion`. What it says is shown, and no finding rests on it. */
  schema: z.enum(['same', 'other']),
  /** Tells one report of a peer from another. */
  at: printableText.nullable(),
  member: z.strictObject({
    name: printableText.nullable(),
    addresses: z.array(printableText).max(64),
  }),
  role: z.enum(MEMBER_ROLES),
  inQuorum: z.boolean().nullable(),
  ready: z.boolean().nullable(),
  verdict: z.enum(VERDICTS),
  /** How far a stop of its server is that its container's hook has asked for; `null` for none, and not known. */
  stopping: z.enum(STOP_STATES).nullable(),
  quorum: z.strictObject({ size: countSchema.nullable(), votes: countSchema.nullable() }),
  mesh: z.enum(MESH_KINDS).nullable().default(null),
  links: definePartialList(
    z.strictObject({
      role: printableText,
      /** `null` where it is hidden. */
      peer: printableText.nullable(),
      state: z.enum([...LINK_STATES, 'unknown']),
    }),
  ),
  peers: definePartialList(
    z.strictObject({
      name: printableText,
      addresses: z.array(printableText).max(64),
      /** `null` where the report does not say it, as one of an earlier release. */
      reach: z.enum(REACHES).nullable().default(null),
    }),
  ),
});
