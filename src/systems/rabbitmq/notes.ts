import type { SystemNotes } from '../shared/system.ts';

export const RABBITMQ_NOTES: SystemNotes = {
  readiness: 'A node is ready if it is connected to a majority of the nodes.',
  logins: ['The sidecar sends no request to the server, so it needs no login.'],
  limits: [
    'The sidecar cannot see a memory or disk alarm, so the node stays ready and nothing pages.',
    'Before 4.3, a node that was suspended for longer than `net_ticktime` reconnects but [stays in a split brain](https://www.rabbitmq.com/docs/partitions#suspend). The sockets do not show that, and the node needs a restart. A liveness probe that kills hung nodes prevents it.',
  ],
};
