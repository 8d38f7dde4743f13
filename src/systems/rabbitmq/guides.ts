const DOCS = 'https://www.rabbitmq.com/docs';

export const RABBITMQ_GUIDES = {
  // Release 4.3 has removed Mnesia, and this section with it.
  partitions: `${DOCS}/4.2/partitions#recovering`,
  queueMembers: `${DOCS}/quorum-queues#member-management`,
  removeNode: `${DOCS}/clustering#removing-nodes`,
  resetNode: `${DOCS}/clustering#resetting-nodes`,
} as const;
