import type { LogRules } from '../../common/model/log-schema.ts';
import type { Profile } from '../../common/model/profile.ts';
import type { Step } from '../../common/problems/steps.ts';
import type { DetectionRules } from './detection.ts';
import type { LivenessRules } from './liveness.ts';
import type { AccessRule, LoginSettings } from './logins.ts';
import type { LogDetection } from './logs/detection.ts';
import type { Operator } from './operators.ts';
import type { OutageRemedies } from './profile.ts';

/**
 * Everything that a built-in system needs. Each part has one file in the system's folder and one index in `systems/`,
 * so that the sidecar loads only the first.
 *
 * A system's `guides.ts` links to its own procedures. A remedy links to one of them instead of a step that discards
 * data, or that forces an election or a membership, unless a test runs that step on the real server
 * (test/systems/risky-steps.test.ts).
 */
export interface System {
  /** `NAME/profile.ts`, which `index.ts` lists. */
  readonly sidecar: {
    /** The ports, the quorum rule, the status request and the advice. */
    readonly profile: Profile;
    /** The combinations of listening ports that identify the system. The list is empty if other programs commonly use the same ports. */
    readonly listening: PortCombinations;
    readonly distributions?: readonly Distribution[];
    /** The ports that the server opens for other purposes. They indicate neither another system nor a changed port. */
    readonly extraPorts?: readonly number[];
    /** The user that the system creates for its own password. */
    readonly defaultUser: string | null;
    readonly outageRemedies: OutageRemedies;
    /** The fingerprints of the HTTP status queries that releases have exported. `test/released/stored.test.ts` prints any that is missing. */
    readonly exportedStatusQueries: readonly number[];
  };
  /** `NAME/logs.ts`, which `logs.ts` lists. It is null if no signature of the system's log is known. */
  readonly logs: LogRules | null;
  /** `NAME/cli.ts`, which `cli.ts` lists. */
  readonly cli: {
    /** Recognizes the system in manifests, and reads its settings. */
    readonly detection: DetectionRules;
    readonly logDetection: LogDetection;
    readonly liveness: LivenessRules;
    /** The login settings of the system's own images and of Bitnami's. */
    readonly login: LoginSettings | null;
    /** The settings with which the system protects its status request. */
    readonly access: readonly AccessRule[];
    /** True if the members log in to each other with the clients' password, so that one with another password cannot join. */
    readonly membersShareLogin: boolean;
    readonly operators: readonly Operator[];
    /** The kinds of custom resources that run the system, but for which `inject --policy` cannot generate a policy. */
    readonly unsupportedKinds: readonly string[];
    /** `NAME/notes.ts`. */
    readonly notes: SystemNotes;
    /** Present if a voter can be registered before it has ever started. */
    readonly listUnstartedVoterSteps?: (voter: UnstartedVoter) => Step[];
    /** Present if a command removes a voter without a restart. */
    readonly createVoterRemoval?: (voter: RemovedVoter) => Step;
  };
}

/** The Markdown of the system's entry in deploy/PROFILES.md, which `explain NAME` also prints. A link is relative to deploy/. */
export interface SystemNotes {
  /** When a member is ready, and when it may stop. */
  readonly readiness: string;
  /** What the status request needs, and what `--pod-login` finds. */
  readonly logins: readonly string[];
  readonly limits: readonly string[];
}

/** Each port is a number or a name such as `client`. One user or program must listen on all ports of a combination. */
type PortCombinations = readonly (readonly (string | number)[])[];

/**
 * An operator or chart that runs the system on non-default ports, such as Strimzi for Kafka. These
 * ports are assumed only if the system is detected from listening sockets. If a manifest is
 * available, its ports and settings are used instead.
 */
interface Distribution {
  readonly name: string;
  readonly ports: Readonly<Record<string, readonly number[]>>;
  /** The combinations of listening ports that identify this operator or chart. */
  readonly detectedBy: PortCombinations;
}

export interface UnstartedVoter {
  /** The name of the pod that the voter would have. */
  readonly name: string;
  /** The start of a command that runs a program in the container of a working member. */
  readonly exec: string;
  /** The steps that add the voter's pod to the StatefulSet. */
  readonly scaling: readonly Step[];
}

export interface RemovedVoter {
  /** The name of the pod that no longer exists. */
  readonly name: string;
  /** The start of a command that runs a program in the container of a working member. */
  readonly exec: string;
  readonly clientPort: number;
}
