import { REDIS_STATES } from '../accuracy/outages/redis.ts';
import { testPaging } from './shared/outage-states.ts';

await testPaging(REDIS_STATES);
