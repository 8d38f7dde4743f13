const DOCS = 'https://www.rabbitmq.com/docs';

export const RABBITMQ_GUIDES = {
  // This link needs the manual of RabbitMQ 4.2, because 4.3 has removed Mnesia and the section on its partitions.
  partitions: `${DOCS}/4.2/partitions#recovering`,
  queueMembers: `${DOCS}/quorum-queues#member-management`,
  removeNode: `${DOCS}/clustering#removing-nodes`,
  resetNode: `${DOCS}/clustering#resetting-nodes`,
} as const;
