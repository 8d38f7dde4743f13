import { HOST_PATTERN } from '../shared/detection.ts';
import { TCP_CHECK } from '../shared/liveness.ts';
import type { System } from '../shared/system.ts';
import { CONSUL_NOTES } from './notes.ts';

export const CONSUL_CLI: System['cli'] = {
  detection: {
    containers: [
      {
        image: /^consul(?:-enterprise)?$/,
        text: /^-?-server(?:=true)?$|\bconsul agent\b[\s\S]*\s-server\b|^server=true$|^CONSUL_AGENT_MODE=server$|^CONSUL_BOOTSTRAP_EXPECT=|\bbootstrap_expect\b/m,
      },
      // Port 8300 distinguishes a Consul server from a client agent, which uses the same image.
      { image: /^consul(?:-enterprise)?$/, ports: [8300] },
    ],
    ports: {
      client: {
        name: /^https?$/,
        key: /^(?:ports\.https?|(?:consul\.)?https?\.port(?:\.number)?)$/,
      },
      // Bitnami's image calls the server port the RPC port.
      server: {
        name: /^server(?:-rpc)?$/,
        key: /^(?:ports\.server|server\.port|consul\.rpc\.port\.number)$/,
      },
    },
    seeds: { key: /(?:^|\.)(?:retry\.join|start\.join)$/, entry: HOST_PATTERN },
    count: /^(?:consul\.)?bootstrap\.expect$/,
  },
  logDetection: {
    pattern: /\] {1,2}agent(?:\.server|\.leader|\.anti_entropy|: )|Consul agent/,
    levelSetting: 'log_level = "info"',
  },
  liveness: {
    checks: [
      // Without a leader, the response is an empty string with status 200.
      {
        title: "the leader's address",
        request: /\/v1\/status\/leader/,
        test: /\bgrep\s|\bjq\s|\[\s/,
      },
      {
        title: 'a request that only a leader answers',
        request: /\bconsul\s+(?:operator|kv|catalog)\s|\/v1\/(?:operator|kv|catalog|health)\//,
        unless: /[-?&]stale\b/,
      },
    ],
    alternatives: [TCP_CHECK],
  },
  login: null,
  access: [
    { needs: 'credentials', key: /(?:^|\.)acl\.default\.policy$/, value: /^deny$/ },
    { needs: 'TLS settings', key: /(?:^|\.)ports\.http$/, value: /^-1$/ },
  ],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: [],
  notes: CONSUL_NOTES,
};
