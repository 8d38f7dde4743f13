export const VAULT_GUIDES = {
  peers: 'https://developer.hashicorp.com/vault/docs/commands/operator/raft',
  recovery: 'https://developer.hashicorp.com/vault/tutorials/raft/raft-lost-quorum',
} as const;
