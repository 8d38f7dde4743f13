import type { Profile } from '../../../common/model/profile.ts';
import type {
  DisruptionBudgetObject,
  EndpointSliceObject,
  PeerAuthenticationObject,
  ServiceObject,
} from '../../kubectl/objects.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';

/** The ensemble and its related objects. A field is null if the objects could not be read. */
export interface ClusterResources extends EnsembleKubernetesObjects {
  readonly scope: ResourceScope;
  readonly profile: Profile;
  /** The number of voting members, which is lower than `size` if some pods are observers. */
  readonly voters: number | null;
  readonly services: readonly ServiceObject[] | null;
  readonly slices: readonly EndpointSliceObject[] | null;
  readonly budgets: readonly DisruptionBudgetObject[] | null;
  readonly policies: readonly PeerAuthenticationObject[] | null;
  readonly terminatingClaims: readonly string[] | null;
  /** The minor version of Kubernetes. */
  readonly minor: number | null;
}

/** A rollout needs only the objects that show whether a restarted member could rejoin. */
export type ResourceScope = 'all' | 'rejoin';
