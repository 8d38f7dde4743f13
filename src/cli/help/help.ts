import { GENERAL_OPTIONS, listCommandOptions } from '../../agent/config/cli-options.ts';
import {
  COMMAND_HELP,
  COMPLETION_SHELLS,
  type CommandHelp,
  JSON_SCHEMA_NAMES,
  type Shell,
} from '../../agent/config/commands.ts';
import {
  COMMANDS,
  type Command,
  type Option,
  type OptionGroups,
} from '../../agent/config/option.ts';
import { SERVE_AND_SCAN_OPTION_GROUPS } from '../../agent/config/options.ts';
import { AUTO_DETECT_PROFILE } from '../../agent/config/profile-names.ts';
import {
  formatTwoColumns,
  wrapTextToWidth,
  wrapWithIndent,
} from '../../common/util/text-layout.ts';
import { PROFILES } from '../../systems/index.ts';

/**
 * Formats the help of one command or of the whole program. Lines are wrapped at `width`, except for
 * example commands.
 */
export function formatHelp(command: Command | null, width: number): string {
  const parts = command === null ? formatOverview(width) : formatCommandHelp(command, width);
  return `${parts.join('\n\n')}\n`;
}

function formatOverview(width: number): readonly string[] {
  return [
    formatParagraph(
      "quorum-probe reports, from a pod's own socket table, whether a clustered service's member is really connected to its quorum, and if not, why.",
      width,
    ),
    formatSection(
      'Usage',
      Object.values(COMMAND_HELP).flatMap(({ usage }) =>
        wrapWithIndent('  ', '      ', usage, width),
      ),
    ),
    formatSection('Commands', [
      ...formatTwoColumns(
        [
          ...COMMANDS.map((command) => [command, COMMAND_HELP[command].purpose] as const),
          ['help', 'Print this help; "help COMMAND" prints the help of that command.'],
          ['version', 'Print the version.'],
        ],
        width,
      ),
      '',
      ...wrapWithIndent('  ', '  ', 'The default command is serve.', width),
    ]),
    formatExamples(OVERVIEW_EXAMPLES, width),
    ...formatOptionGroups(GENERAL_OPTIONS, [], width),
    formatParagraph(
      'Run "quorum-probe COMMAND --help" for the options of a command and more examples. "quorum-probe serve --help" lists the options of the sidecar.',
      width,
    ),
  ];
}

/** The first example of each command that a new user needs. */
const OVERVIEW_EXAMPLES: CommandHelp['examples'] = (
  ['diagnose', 'scan', 'serve', 'inject', 'rollout', 'explain'] as const
).flatMap((command) => COMMAND_HELP[command].examples.slice(0, 1));

function formatExamples(examples: CommandHelp['examples'], width: number): string {
  const lines = examples.flatMap(([description, commandLine]) => [
    ...wrapWithIndent('  # ', '  # ', description, width),
    ...commandLine.split('\n').map((line) => `  ${line}`),
  ]);
  return formatSection('Examples', lines);
}

const SETTINGS_NOTE =
  'A LIST is comma-separated. A TIME is a duration such as 500ms, 5s or 1m. Each option can also be set in the environment, as QUORUM_PROBE_POD_NAME for --pod-name, and in the file of --config, as pod-name. A flag overrides the environment, and the environment overrides the file.';

function formatCommandHelp(command: Command, width: number): readonly string[] {
  const { purpose, usage, examples, exitCodes } = COMMAND_HELP[command];
  return [
    formatParagraph(purpose, width),
    wrapWithIndent('Usage: ', '    ', usage, width).join('\n'),
    formatExamples(examples, width),
    ...formatCommandOptions(command, width),
    ...formatOptionGroups(GENERAL_OPTIONS, [command], width),
    formatParagraph(`Exit codes: ${exitCodes}.`, width),
  ];
}

function formatCommandOptions(command: Command, width: number): readonly string[] {
  if (command !== 'serve' && command !== 'scan') {
    const { note } = COMMAND_HELP[command];
    return [
      ...(note === undefined ? [] : [formatParagraph(note, width)]),
      ...formatOptionGroups({ Options: listCommandOptions(command) }, [command], width),
    ];
  }
  const hasEffect = ({ only = command }: Option) => only === command;
  const ignored = listCommandOptions(command).filter((option) => !hasEffect(option));
  const names = ignored.map(({ name }) => `--${name}`);
  return [
    ...formatOptionGroups(SERVE_AND_SCAN_OPTION_GROUPS, [command], width, hasEffect),
    ...(names.length === 0
      ? []
      : [
          formatParagraph(
            `These options are accepted but have no effect on this command: ${names.join(', ')}.`,
            width,
          ),
        ]),
    formatParagraph(SETTINGS_NOTE, width),
  ];
}

function formatOptionGroups(
  groups: OptionGroups,
  commands: readonly Command[],
  width: number,
  isIncluded: (option: Option) => boolean = () => true,
): readonly string[] {
  return Object.entries(groups).flatMap(([title, options]) => {
    const rows = options
      .filter(isIncluded)
      .map(
        (one) =>
          [formatOptionSyntax(one), describeOption(one, commands) + formatDefault(one)] as const,
      );
    return rows.length === 0 ? [] : [formatSection(title, formatTwoColumns(rows, width))];
  });
}

/** Describes what an option does in the given commands. */
export function describeOption(
  { help, helpByCommand }: Option,
  commands: readonly Command[],
): string {
  return [help, ...commands.flatMap((command) => helpByCommand?.[command] ?? [])].join(' ');
}

/** Formats an option with its alias and placeholder, such as `-n, --namespace NAME`. */
export function formatOptionSyntax({ name, short, type: { form } }: Option): string {
  return `${short === undefined ? '' : `-${short}, `}--${name}${form === null ? '' : ` ${form}`}`;
}

function formatDefault(option: Option): string {
  return option.default === undefined || option.type.form === null ? '' : ` (${option.default})`;
}

function formatParagraph(text: string, width: number): string {
  return wrapTextToWidth(text, width).join('\n');
}

function formatSection(title: string, lines: readonly string[]): string {
  return [`${title}:`, ...lines].join('\n');
}

/** Generates a shell script that completes commands, options, option values and `codes`. */
export function generateCompletionScript(shell: Shell, codes: readonly string[]): string {
  const bash = generateBashScript(codes);
  // zsh runs bash's completions itself: https://zsh.sourceforge.io/Doc/Release/Completion-System.html
  return shell === 'bash' ? bash : `autoload -U +X bashcompinit && bashcompinit\n${bash}`;
}

function generateBashScript(codes: readonly string[]): string {
  const words = [...COMMANDS, 'help', 'version'];
  return `_quorum_probe() {
  local cur=\${COMP_WORDS[COMP_CWORD]} prev=\${COMP_WORDS[COMP_CWORD-1]} command=serve word words= prefix=
  # bash splits --name=value into three words.
  if [[ $cur == = ]]; then cur=; elif [[ $prev == = ]]; then prev=\${COMP_WORDS[COMP_CWORD-2]}; fi
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case $word in
      ${words.join('|')}) command=$word; break ;;
    esac
  done
  case $command:$prev in
${generateValueCases()}
    *) case $command in
${generateCommandCases(codes)}
    esac ;;
  esac
  if [[ $COMP_CWORD == 1 ]]; then words="${words.join(' ')} $words"; fi
  COMPREPLY=($(compgen -P "$prefix" -W "$words" -- "\${cur#"$prefix"}"))
}
# Lists the namespaces of the cluster that the command line selects.
_quorum_probe_namespaces() {
  local word flag= flags=()
  for word in "\${COMP_WORDS[@]}"; do
    case $word in
      --context|--kubeconfig) flag=$word ;;
      --context=*|--kubeconfig=*) flags+=("$word") ;;
      =) ;;
      *) if [[ -n $flag ]]; then flags+=("$flag=\${word/#\\~/$HOME}"); flag=; fi ;;
    esac
  done
  # compgen expands its word list, so only valid names may pass.
  kubectl get namespaces -o name --request-timeout=2s "\${flags[@]}" 2>/dev/null </dev/null |
    sed -n 's|^namespace/\\([a-z0-9-]*\\)$|\\1|p'
}
complete -o default -F _quorum_probe quorum-probe
`;
}

/** Generates the `case` branches for the options that take a value. */
function generateValueCases(): string {
  const cases = COMMANDS.flatMap((command) =>
    listCommandOptions(command)
      .filter((option) => option.type.form !== null)
      .map((option) => {
        const letter = option.short === undefined ? '' : `|${command}:-${option.short}`;
        return `    ${command}:--${option.name}${letter}) ${generateValueAction(option)} ;;`;
      }),
  );
  return cases.join('\n');
}

function generateValueAction(option: Option): string {
  // If there are no words, the shell completes file names because of `complete -o default`.
  if (/^(?:FILE|DIR)\b/.test(option.type.form ?? '')) return 'words=';
  const words =
    option.name === 'namespace'
      ? '$(_quorum_probe_namespaces)'
      : listOptionChoices(option).join(' ');
  // In a list, only the text after the last comma is completed.
  const prefix = option.type.shape === 'list' ? `; prefix=\${cur%"\${cur##*,}"}` : '';
  return `words="${words}"${prefix}; compopt +o default 2>/dev/null`;
}

function listOptionChoices({ name, type }: Option): readonly string[] {
  if (name === 'show') return [...PROFILES.keys()];
  if (name === 'profile') return [AUTO_DETECT_PROFILE, ...PROFILES.keys()];
  return type.choices ?? [];
}

function generateCommandCases(codes: readonly string[]): string {
  const cases = COMMANDS.map((command) => {
    const flags = listCommandOptions(command).map(({ name }) => `--${name}`);
    return `      ${command}) words="${[...listArgumentChoices(command, codes), ...flags, '--help'].join(' ')}" ;;`;
  });
  return [...cases, `      help) words="${COMMANDS.join(' ')}" ;;`].join('\n');
}

function listArgumentChoices(command: Command, codes: readonly string[]): readonly string[] {
  if (command === 'explain') return codes;
  if (command === 'schema') return JSON_SCHEMA_NAMES;
  return command === 'completion' ? COMPLETION_SHELLS : [];
}
