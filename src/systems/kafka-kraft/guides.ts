const DOCS = 'https://kafka.apache.org/43/operations';

export const KAFKA_GUIDES = {
  provisioning: `${DOCS}/kraft/#provisioning-nodes`,
  replaceDisk: `${DOCS}/hardware-and-os/#replace-kraft-controller-disk`,
} as const;
