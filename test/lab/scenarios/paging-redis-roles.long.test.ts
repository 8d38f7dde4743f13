import { REDIS_ROLE_STATES } from '../accuracy/outages/redis-roles.ts';
import { testPaging } from './shared/outage-states.ts';

await testPaging(REDIS_ROLE_STATES);
