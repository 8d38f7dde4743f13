export const NATS_GUIDES = {
  peers: 'https://docs.nats.io/learn/clustering/scaling-and-peers',
  rescue: 'https://docs.nats.io/reference/jetstream/api/meta/rescue',
} as const;
