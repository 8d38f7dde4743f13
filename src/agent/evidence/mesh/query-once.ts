import { PROXY_REQUEST_LIMITS } from '../../../common/io/bounded.ts';
import { listPeerPorts, type Profile } from '../../../common/model/profile.ts';
import type { EnvoyAdminQueryOptions } from './admin.ts';

export async function queryMeshProxy(profile: Profile, admin: Partial<EnvoyAdminQueryOptions>) {
  const { queryEnvoy } = await import('./admin.ts');
  return await queryEnvoy({
    watchedPorts: profile.ports.flatMap((spec) => spec.ports),
    peerPorts: listPeerPorts(profile),
    ...PROXY_REQUEST_LIMITS,
    ...admin,
  });
}
