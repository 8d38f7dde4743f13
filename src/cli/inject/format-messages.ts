import { sanitizeLine } from '../../common/util/terminal.ts';
import { wrapWithIndent } from '../../common/util/text-layout.ts';
import type { Message } from './messages.ts';

const TEXT_INDENT = '  ';
const COMMAND_INDENT = '    ';
const NO_BREAK_SPACE = '\u00a0';

/**
 * Formats the notes, then the warnings, and then the next steps. Text is wrapped at `width`. A
 * command is never wrapped, so that the user can copy it.
 */
export function formatMessages(messages: readonly Message[], width: number): string {
  return messages
    .toSorted((one, other) => rankMessage(one) - rankMessage(other))
    .flatMap((message) => formatMessage(message, width))
    .map((line) => `${line}\n`)
    .join('');
}

function rankMessage({ level, isNextStep }: Message): number {
  if (isNextStep) return 2;
  return level === 'warning' ? 1 : 0;
}

function formatMessage({ level, text, command }: Message, width: number): readonly string[] {
  const label = level === 'warning' ? 'quorum-probe: warning:' : 'quorum-probe:';
  const sentences = sanitizeLine(text, text.length).replace(/`[^`]*`/g, (inlineCommand) =>
    inlineCommand.replaceAll(' ', NO_BREAK_SPACE),
  );
  const paragraph = `${label} ${sentences}${command === undefined ? '' : ':'}`;
  const lines = wrapWithIndent('', TEXT_INDENT, paragraph, width).map((line) =>
    line.replaceAll(NO_BREAK_SPACE, ' '),
  );
  return command === undefined
    ? lines
    : [...lines, COMMAND_INDENT + sanitizeLine(command, command.length)];
}
