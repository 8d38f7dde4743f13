export const CONSUL_GUIDES = {
  recovery: 'https://developer.hashicorp.com/consul/docs/manage/disaster-recovery',
  replaceServer:
    'https://developer.hashicorp.com/consul/tutorials/datacenter-operations/add-remove-servers',
} as const;
