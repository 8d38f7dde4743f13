import { ETCD_STATES } from '../accuracy/outages/etcd.ts';
import { testPaging } from './shared/outage-states.ts';

await testPaging(ETCD_STATES);
