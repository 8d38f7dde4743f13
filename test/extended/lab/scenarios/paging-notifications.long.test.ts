import { NOTIFICATION_SCENARIOS } from '../accuracy/outages/notifications.ts';
import { testPaging } from './shared/outage-states.ts';

// The results depend on how fast the servers restart, so no other ensemble may compete with them.
await testPaging(Object.keys(NOTIFICATION_SCENARIOS), {
  atOnce: 1,
  tools: ['prometheus', 'prometheus-alertmanager'],
});
