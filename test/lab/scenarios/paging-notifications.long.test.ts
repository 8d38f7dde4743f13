import { NOTIFICATION_SCENARIOS } from '../accuracy/outages/notifications.ts';
import { testPaging } from './shared/outage-states.ts';

await testPaging(NOTIFICATION_SCENARIOS);
