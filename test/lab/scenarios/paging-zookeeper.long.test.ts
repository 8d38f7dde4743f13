import { ZOOKEEPER_STATES } from '../accuracy/outages/zookeeper.ts';
import { testPaging } from './shared/outage-states.ts';

await testPaging(ZOOKEEPER_STATES);
