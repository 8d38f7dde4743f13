const DOCS = 'https://etcd.io/docs/v3.6/op-guide';

export const ETCD_GUIDES = {
  addMember: `${DOCS}/runtime-configuration/#add-a-new-member`,
  recovery: `${DOCS}/recovery/`,
  replaceMember: `${DOCS}/runtime-configuration/#replace-a-failed-machine`,
  spaceQuota: `${DOCS}/maintenance/#space-quota`,
} as const;
