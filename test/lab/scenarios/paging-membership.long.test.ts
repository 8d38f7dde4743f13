import { ZOOKEEPER_MEMBERSHIP_STATES } from '../accuracy/outages/zookeeper-membership.ts';
import { testPaging } from './shared/outage-states.ts';

await testPaging(ZOOKEEPER_MEMBERSHIP_STATES);
