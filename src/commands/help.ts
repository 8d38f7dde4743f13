import { ABOUT, SCHEMAS, SHELLS, type Shell } from '../config/commands.ts';
import {
  COMMANDS,
  type Command,
  GENERAL,
  type Groups,
  type Option,
  optionsOf,
  SETTINGS,
} from '../config/options.ts';
import { AUTO_PROFILE } from '../config/values.ts';
import { PROFILES } from '../profiles/index.ts';
import { formatTwoColumns, wrap, wrapWithIndent } from '../util/text-layout.ts';

/**
 * Formats the help of one command or of the whole program. Lines are wrapped at `width`, except for
 * example commands.
 */
export function helpText(command: Command | null, width: number): string {
  const parts = command === null ? overview(width) : commandHelp(command, width);
  return `${parts.join('\n\n')}\n`;
}

function overview(width: number): readonly string[] {
  return [
    prose(
      "quorum-probe reports, from a pod's own socket table, whether a clustered service's member is really connected to its quorum, and if not, why.",
      width,
    ),
    section(
      'Usage',
      Object.values(ABOUT).flatMap(({ usage }) => wrapWithIndent('  ', '      ', usage, width)),
    ),
    section('Commands', [
      ...formatTwoColumns(
        [
          ...COMMANDS.map((command) => [command, ABOUT[command].purpose] as const),
          ['help', 'Print this help; "help COMMAND" prints the help of that command.'],
          ['version', 'Print the version.'],
        ],
        width,
      ),
      '',
      ...wrapWithIndent(
        '  ',
        '  ',
        'The default command is serve. "quorum-probe help COMMAND" shows examples.',
        width,
      ),
    ]),
    ...optionSections(SETTINGS, width, ({ only }) => (only === undefined ? '' : ` [${only}]`)),
    ...optionSections(GENERAL, width),
    prose(SETTINGS_NOTE, width),
  ];
}

const SETTINGS_NOTE =
  'A LIST has commas between its entries. A TIME is written as 500ms, 5s or 1m. Each option can also be set in the environment, as QUORUM_PROBE_POD_NAME for --pod-name, and in the file of --config, as pod-name. A flag overrides the environment, and the environment overrides the file.';

function commandHelp(command: Command, width: number): readonly string[] {
  const { purpose, usage, examples, exitCodes } = ABOUT[command];
  const lines = examples.flatMap(([does, type]) => [
    ...wrapWithIndent('  # ', '  # ', does, width),
    ...type.split('\n').map((line) => `  ${line}`),
  ]);
  return [
    prose(purpose, width),
    wrapWithIndent('Usage: ', '    ', usage, width).join('\n'),
    section('Examples', lines),
    ...optionParts(command, width),
    ...optionSections(GENERAL, width),
    prose(`Exit codes: ${exitCodes}.`, width),
  ];
}

function optionParts(command: Command, width: number): readonly string[] {
  if (command !== 'serve' && command !== 'scan') {
    const { note } = ABOUT[command];
    return [
      ...(note === undefined ? [] : [prose(note, width)]),
      ...optionSections({ Options: optionsOf(command) }, width),
    ];
  }
  const hasEffect = ({ only = command }: Option) => only === command;
  const ignored = optionsOf(command).filter((option) => !hasEffect(option));
  const names = ignored.map(({ name }) => `--${name}`);
  return [
    ...optionSections(SETTINGS, width, undefined, hasEffect),
    ...(names.length === 0 ? [] : [prose(`Accepted and ignored: ${names.join(', ')}.`, width)]),
    prose(SETTINGS_NOTE, width),
  ];
}

function optionSections(
  groups: Groups,
  width: number,
  note: (option: Option) => string = () => '',
  isMeant: (option: Option) => boolean = () => true,
): readonly string[] {
  return Object.entries(groups).flatMap(([title, options]) => {
    const rows = options
      .filter(isMeant)
      .map((one) => [flagsWithValue(one), one.help + defaultNote(one) + note(one)] as const);
    return rows.length === 0 ? [] : [section(title, formatTwoColumns(rows, width))];
  });
}

/** Formats an option with its alias and placeholder, such as `-n, --namespace NAME`. */
export function flagsWithValue({ name, short, type: { form } }: Option): string {
  return `${short === undefined ? '' : `-${short}, `}--${name}${form === null ? '' : ` ${form}`}`;
}

function defaultNote(option: Option): string {
  return option.default === undefined || option.type.form === null ? '' : ` (${option.default})`;
}

function prose(text: string, width: number): string {
  return wrap(text, width).join('\n');
}

function section(title: string, lines: readonly string[]): string {
  return [`${title}:`, ...lines].join('\n');
}

/** Generates a shell script that completes commands, options and option values. */
export function completionScript(shell: Shell): string {
  const bash = bashScript();
  // zsh runs bash's completions itself: https://zsh.sourceforge.io/Doc/Release/Completion-System.html
  return shell === 'bash' ? bash : `autoload -U +X bashcompinit && bashcompinit\n${bash}`;
}

function bashScript(): string {
  const words = [...COMMANDS, 'help', 'version'];
  return `_quorum_probe() {
  local cur=\${COMP_WORDS[COMP_CWORD]} prev=\${COMP_WORDS[COMP_CWORD-1]} command=serve word words=
  # bash splits --name=value into three words.
  if [[ $cur == = ]]; then cur=; elif [[ $prev == = ]]; then prev=\${COMP_WORDS[COMP_CWORD-2]}; fi
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case $word in
      ${words.join('|')}) command=$word; break ;;
    esac
  done
  case $command:$prev in
${valueCases()}
    *) case $command in
${commandCases()}
    esac ;;
  esac
  if [[ $COMP_CWORD == 1 ]]; then words="${words.join(' ')} $words"; fi
  COMPREPLY=($(compgen -W "$words" -- "$cur"))
}
complete -o default -F _quorum_probe quorum-probe
`;
}

/** Generates the `case` branches that complete the values of options with fixed choices. */
function valueCases(): string {
  const cases = COMMANDS.flatMap((command) =>
    optionsOf(command).flatMap((option) => {
      const words = wordsFor(command, option);
      const letter = option.short === undefined ? '' : `|${command}:-${option.short}`;
      return words.length === 0
        ? []
        : [`    ${command}:--${option.name}${letter}) words="${words.join(' ')}" ;;`];
    }),
  );
  return cases.join('\n');
}

function wordsFor(command: Command, { name, type: { form } }: Option): readonly string[] {
  if (name === 'show' || (name === 'profile' && command === 'serve')) return [...PROFILES.keys()];
  if (name === 'profile') return [AUTO_PROFILE, ...PROFILES.keys()];
  return form !== null && /^[a-z]+(?:\|[a-z]+)+$/.test(form) ? form.split('|') : [];
}

function commandCases(): string {
  const cases = COMMANDS.map((command) => {
    const flags = optionsOf(command).map(({ name }) => `--${name}`);
    return `      ${command}) words="${[...argumentsOf(command), ...flags, '--help'].join(' ')}" ;;`;
  });
  return [...cases, `      help) words="${COMMANDS.join(' ')}" ;;`].join('\n');
}

function argumentsOf(command: Command): readonly string[] {
  if (command === 'schema') return SCHEMAS;
  return command === 'completion' ? SHELLS : [];
}
