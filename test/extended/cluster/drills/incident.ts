import type { Deployment } from '../acceptance/deployment.ts';

/** A deployment while a client writes to it. */
export interface LoadedDeployment extends Deployment {
  /** Waits until the servers have acknowledged further writes. */
  waitForWrites(): Promise<void>;
  /** Holds the writes during an operation, so that no member is ahead of another by chance. */
  withoutWrites(operate: () => Promise<unknown>): Promise<void>;
}

/** The state that a fault has left. */
export interface Fault {
  /** The members that have lost their data. The responder may empty no other, unless `reportsDamage` allows it. */
  readonly damaged?: readonly string[];
  /** Returns true if the server itself reports damaged data. The responder may then empty that member too. */
  readonly reportsDamage?: (pod: string) => Promise<boolean>;
  /** The member with the last copy. It must keep running until writes return. */
  readonly kept?: string;
  /** Is called with the name of each action before the responder runs it. */
  readonly onAction?: (name: string) => void | Promise<void>;
  /** If present, the advice must say to stop. The drill then undoes the damage, and reads all writes back. */
  readonly undo?: () => Promise<unknown>;
}

/** A fault, and what the page, the advice and the response must then be. The responder sees none of it. */
export interface Incident {
  readonly title: string;
  readonly alert: 'QuorumLost' | 'QuorumWritesFailing' | 'QuorumDataDiverged' | 'QuorumMarginZero';
  readonly pageWithinMs?: number;
  /** The first sentence of the page, without its period. */
  readonly sentence: RegExp;
  readonly headline: RegExp;
  /** The code of the first cause on the first screen. */
  readonly cause: string;
  /** The actions that the advice must lead to, in this order. Others may lie between them. */
  readonly actions?: readonly string[];
  /** True if the latest revision is the fault. Only then may the advice roll it back. */
  readonly isCausedByRevision?: true;
  /** The number of pods after the repair, if the advice changes it. */
  readonly finalReplicas?: number;
  /** True if the surviving member lacks writes that another volume still has. */
  readonly isSurvivorBehind?: true;
  /** True if the fault itself destroys the earlier writes of one lane. */
  readonly destroysOneLane?: true;
  readonly inject: (deployment: LoadedDeployment) => Promise<Fault | undefined>;
}

/** Incidents that follow each other on one installation. */
export interface Drill {
  readonly setup: 'zookeeper' | 'redis-sentinel' | 'redis-cluster' | 'etcd';
  /**
   * `created` means that the pods have had the sidecar since their first start. `upgraded` means that a
   * harmless change of the pod template has just been rolled out.
   */
  readonly stage: 'created' | 'installed' | 'upgraded';
  readonly editManifest?: (manifest: string) => string;
  /** Further flags of `inject` for the stage `created`. */
  readonly injectFlags?: string;
  /** True if Prometheus also scrapes kube-state-metrics and the kubelet. */
  readonly scrapesKubernetes?: true;
  readonly prepare?: (deployment: Deployment) => Promise<void>;
  readonly incidents: readonly Incident[];
}
