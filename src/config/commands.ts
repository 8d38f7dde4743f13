import type { Command } from './options.ts';

/** What the program prints schemas of. */
export const SCHEMAS = ['report', 'profile', 'hosts', 'ensemble', 'diagnosis'] as const;
export type SchemaName = (typeof SCHEMAS)[number];

/** The shells that `completion` writes for. */
export const SHELLS = ['bash', 'zsh'] as const;
export type Shell = (typeof SHELLS)[number];

/** What help says of a command. */
interface About {
  readonly purpose: string;
  readonly usage: string;
  readonly exitCodes: string;
  /** What it does to reach that. */
  readonly note?: string;
  /** What a command line does, and the line to paste. */
  readonly examples: readonly (readonly [does: string, type: string])[];
}

export const ABOUT: Readonly<Record<Command, About>> = {
  serve: {
    purpose: 'Watch this pod and serve health, metrics, the report and a status page.',
    usage: 'quorum-probe [serve] [options]',
    exitCodes: '0 stopped, 1 crashed, 2 could not start or bad usage',
    examples: [
      ['Watch this pod, one of three members.', 'quorum-probe --replicas 3'],
      [
        'Another system, whose members are asked too.',
        'quorum-probe --profile NAME --replicas 3 --ask peers',
      ],
      ['Take all settings from a file.', 'quorum-probe --config probe.yaml'],
    ],
  },
  scan: {
    purpose: 'Scan once and print what was found.',
    usage: 'quorum-probe scan [-o table|json|short] [--proc DIR | --input FILE|-] [options]',
    exitCodes: '0 ready, 1 not ready, 2 unknown (with a report) or bad usage (without one)',
    examples: [
      ['This pod, or this host.', 'quorum-probe scan'],
      [
        'A pod without the probe.',
        'kubectl exec POD -- cat /proc/net/tcp /proc/net/tcp6 |\n  quorum-probe scan --input - --ensemble-size 3',
      ],
      ['Output of ss, netstat or lsof.', 'quorum-probe scan --input listing.txt --profile NAME'],
      ['Only the critical problems.', "quorum-probe scan -o short | grep ': critical: '"],
      ['Every member, as its own probe sees it.', 'quorum-probe scan --ensemble --replicas 3'],
    ],
  },
  diagnose: {
    purpose: 'Read all pods of an ensemble by kubectl, or a saved folder, and judge them together.',
    usage: 'quorum-probe diagnose statefulset/NAME | POD... | -l SELECTOR | --from DIR [options]',
    exitCodes: '0 healthy, 1 not healthy, 2 unknown (with a diagnosis) or bad usage (without one)',
    note: 'Uses the kubectl on the PATH with your own rights: kubectl exec … cat /proc/net/… in each pod, twice; kubectl port-forward for what the servers report about themselves; and kubectl get for Services, endpoints and the like. Nothing is installed, and nothing is changed unless --debug-image is given.',
    examples: [
      ['All pods of a StatefulSet.', 'quorum-probe diagnose statefulset/NAME -n NAMESPACE'],
      [
        'Keep what was read for a ticket, and judge it again without a cluster.',
        'quorum-probe diagnose -l app=NAME --save folder\nquorum-probe diagnose --from folder',
      ],
      ['Containers without cat.', 'quorum-probe diagnose statefulset/NAME --debug-image busybox'],
    ],
  },
  inject: {
    purpose: 'Add the probe to the StatefulSets of manifests, or remove it.',
    usage: 'quorum-probe inject [FILE|-] [options]',
    exitCodes:
      '0 done, 2 bad usage or input that was not understood (with nothing on standard output)',
    note: 'Reads YAML or JSON from FILE or standard input and prints it with the changes. Comments and order stay, and documents without a change stay byte for byte. Standard error says what was changed, and what else you should change.',
    examples: [
      [
        'Add the probe and apply.',
        'quorum-probe inject statefulset.yaml --image IMAGE |\n  kubectl apply -f -',
      ],
      [
        'Make readiness depend on the quorum too.',
        'quorum-probe inject statefulset.yaml --image IMAGE --gate',
      ],
      ['Remove it again.', 'quorum-probe inject --remove < injected.yaml'],
    ],
  },
  profiles: {
    purpose: 'List the built-in profiles, or print one as YAML.',
    usage: 'quorum-probe profiles [--show NAME]',
    exitCodes: '0, or 2 for bad usage',
    examples: [
      ['All built-in profiles.', 'quorum-probe profiles'],
      [
        'A start for a profile of your own.',
        'quorum-probe profiles --show NAME > own.yaml\nquorum-probe scan --profile-file own.yaml',
      ],
    ],
  },
  schema: {
    purpose:
      'Print the JSON Schema of a report, a profile, a listing of several hosts, an ensemble or a diagnosis.',
    usage: `quorum-probe schema [${SCHEMAS.join('|')}]`,
    exitCodes: '0, or 2 for bad usage',
    examples: [['The schema of the report.', 'quorum-probe schema > report.schema.json']],
  },
  completion: {
    purpose: 'Print a script that completes commands and options in a shell.',
    usage: `quorum-probe completion ${SHELLS.join('|')}`,
    exitCodes: '0, or 2 for bad usage',
    examples: [
      ['For bash, in ~/.bashrc.', 'source <(quorum-probe completion bash)'],
      ['For zsh, in ~/.zshrc after compinit.', 'source <(quorum-probe completion zsh)'],
    ],
  },
};
