import type { Command } from './option.ts';

/** The documents for which the `schema` command prints a JSON Schema. */
export const JSON_SCHEMA_NAMES = ['report', 'profile', 'hosts', 'ensemble', 'diagnosis'] as const;
export type SchemaName = (typeof JSON_SCHEMA_NAMES)[number];

/** The shells that the `completion` command supports. */
export const COMPLETION_SHELLS = ['bash', 'zsh'] as const;
export type Shell = (typeof COMPLETION_SHELLS)[number];

/** The help text of a command. */
export interface CommandHelp {
  readonly purpose: string;
  readonly usage: string;
  /** The table of commands in REFERENCE.md is generated from this text too. */
  readonly exitCodes: string;
  /** Explains how the command works. */
  readonly note?: string;
  /** Pairs of a description and a command line that the user can paste. */
  readonly examples: readonly (readonly [description: string, commandLine: string])[];
}

export const COMMAND_HELP: Readonly<Record<Command, CommandHelp>> = {
  serve: {
    purpose:
      'Monitor the quorum of the server in this pod, and serve health checks, metrics, a JSON report and a status page.',
    usage: 'quorum-probe [serve] [options]',
    exitCodes: '0 stopped, 1 crashed, 2 could not start or bad usage',
    examples: [
      ['Monitor this pod, which is one of three members.', 'quorum-probe --replicas 3'],
      [
        'Monitor a system other than the default, and also query the sidecars of the other members.',
        'quorum-probe --profile NAME --replicas 3 --ask peers',
      ],
      ['Take all settings from a file.', 'quorum-probe --config probe.yaml'],
    ],
  },
  scan: {
    purpose: 'Read the socket table once and report whether this member is in a quorum.',
    usage: 'quorum-probe scan [-o table|json|short] [--proc DIR | --input FILE|-] [options]',
    exitCodes: '0 ready, 1 not ready, 2 unknown (with a report) or bad usage (without one)',
    examples: [
      ['Scan this pod or host.', 'quorum-probe scan'],
      [
        'Check a pod that has no quorum-probe sidecar.',
        'kubectl exec POD -- cat /proc/net/tcp /proc/net/tcp6 |\n  quorum-probe scan --input - --ensemble-size 3',
      ],
      [
        'Scan saved output of ss, netstat or lsof.',
        'quorum-probe scan --input listing.txt --profile NAME',
      ],
      ['Show only the critical problems.', "quorum-probe scan -o short | grep ': critical: '"],
      [
        "Show the state that each member's sidecar reports.",
        'quorum-probe scan --ensemble --replicas 3',
      ],
    ],
  },
  diagnose: {
    purpose:
      'Inspect all pods of an ensemble through kubectl, or a saved folder, and explain its state.',
    usage:
      'quorum-probe diagnose statefulset/NAME | POD... | -l SELECTOR | --from DIR | --log FILE [options]',
    exitCodes:
      '0 healthy, 1 not healthy, 2 unknown (with a diagnosis) or bad usage (without one), 130 interrupted',
    note: 'The command uses the kubectl on the PATH, with your own RBAC permissions. It runs kubectl exec … cat /proc/net/… twice in each pod, kubectl port-forward to query the status of the servers, kubectl logs for members that are out of the quorum, and kubectl get for events, Services, endpoints and related objects. It installs nothing, and it changes nothing unless you set --debug-image.',
    examples: [
      [
        'Diagnose all pods of a StatefulSet.',
        'quorum-probe diagnose statefulset/NAME -n NAMESPACE',
      ],
      [
        'Save the collected data for a ticket, and analyze it again without a cluster.',
        'quorum-probe diagnose -l app=NAME --save folder\nquorum-probe diagnose --from folder',
      ],
      [
        'Explain the log of a crashed server.',
        'kubectl logs POD --previous | quorum-probe diagnose --log -',
      ],
      [
        'Diagnose pods whose images do not include the cat command.',
        'quorum-probe diagnose statefulset/NAME --debug-image busybox',
      ],
    ],
  },
  inject: {
    purpose: 'Add the quorum-probe sidecar to the StatefulSets in a manifest, or remove it.',
    usage: 'quorum-probe inject [FILE|-] [options]',
    exitCodes:
      '0 done, 2 bad usage, invalid input or a refused change (with nothing on standard output)',
    note: 'The command reads YAML or JSON from FILE or standard input and prints it with the changes. It preserves comments and formatting. Standard error lists what was changed and what else you should change.',
    examples: [
      [
        'Add the sidecar. Then run "quorum-probe rollout" to replace the pods safely.',
        'quorum-probe inject statefulset.yaml --image IMAGE --on-delete |\n  kubectl apply -f -',
      ],
      [
        'Add the sidecar, and make the readiness of the pods depend on the quorum.',
        'quorum-probe inject statefulset.yaml --image IMAGE --gate --on-delete',
      ],
      [
        'Remove the sidecar. Apply the result, and then run "quorum-probe rollout".',
        'quorum-probe inject --remove --on-delete < injected.yaml',
      ],
    ],
  },
  rollout: {
    purpose: 'Replace the pods of a StatefulSet one at a time without losing the quorum.',
    usage: 'quorum-probe rollout statefulset/NAME [options]',
    exitCodes:
      '0 complete (even with warnings) or a dry run without a refusal; 1 timed out, refused or cancelled; 2 bad usage, missing RBAC permissions, an unsupported update strategy or an internal error; 130 interrupted',
    note: 'The command evicts members that are already out of the quorum first, then the followers, and the leader last. Before each eviction it checks the quorum as diagnose does, so the sidecar does not have to be installed. The StatefulSet must have updateStrategy OnDelete, except that --restart also accepts RollingUpdate while no update is pending. After an interruption, run the command again to continue.',
    examples: [
      [
        'Replace the outdated pods after an apply.',
        'quorum-probe rollout statefulset/NAME -n NAMESPACE',
      ],
      [
        'Show the plan for a restart of all pods.',
        'quorum-probe rollout sts/NAME --restart --dry-run',
      ],
    ],
  },
  explain: {
    purpose: 'Explain a code, an alert, a metric, a term or a system, or list all codes.',
    usage: 'quorum-probe explain [CODE] [--profile-file FILE]',
    exitCodes: '0 success, 2 unknown code or bad usage',
    note: "CODE is a finding of the sidecar, an alert name, a cause that diagnose reports, a refusal of rollout, or the code of an error in a server's log. It can also be a metric or a term of the glossary. The name of a built-in profile prints how to recover that system, and its logins and limits. The command needs no cluster.",
    examples: [
      ['Explain a finding.', 'quorum-probe explain no-quorum'],
      ['Explain an alert.', 'quorum-probe explain QuorumLost'],
      ['Explain a metric.', 'quorum-probe explain quorum_probe_in_quorum'],
      ['List the terms of the glossary.', 'quorum-probe explain glossary'],
      ['List all codes.', 'quorum-probe explain'],
      [
        'Explain a log code of a custom profile.',
        'quorum-probe explain CODE --profile-file own.yaml',
      ],
    ],
  },
  profiles: {
    purpose: 'List the built-in profiles, or print one as YAML.',
    usage: 'quorum-probe profiles [--show NAME]',
    exitCodes: '0 success, 2 bad usage',
    examples: [
      ['List all built-in profiles.', 'quorum-probe profiles'],
      [
        'Write a custom profile, starting from a built-in one.',
        'quorum-probe profiles --show NAME > own.yaml\nquorum-probe scan --profile-file own.yaml',
      ],
    ],
  },
  schema: {
    purpose: 'Print the JSON Schema of an output format, or of a custom profile file.',
    usage: `quorum-probe schema [${JSON_SCHEMA_NAMES.join('|')}]`,
    exitCodes: '0 success, 2 bad usage',
    examples: [['Save the schema of the report.', 'quorum-probe schema > report.schema.json']],
  },
  completion: {
    purpose: 'Print a script that completes commands and options in a shell.',
    usage: `quorum-probe completion ${COMPLETION_SHELLS.join('|')}`,
    exitCodes: '0 success, 2 bad usage',
    examples: [
      [
        'Enable completion in bash by adding this line to ~/.bashrc.',
        'source <(quorum-probe completion bash)',
      ],
      [
        'Enable completion in zsh by adding this line to ~/.zshrc after compinit.',
        'source <(quorum-probe completion zsh)',
      ],
    ],
  },
};
