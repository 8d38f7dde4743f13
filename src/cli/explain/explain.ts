import { formatTypoSuggestion, quote } from '../../common/input/usage-error.ts';
import type { Profile } from '../../common/model/profile.ts';
import { loadRunbook, needsSetup, type Runbook, SETUP_ANCHOR } from '../../page/runbook/lookup.ts';
import { type RunbookSection, toAnchor } from '../../page/runbook/sections.ts';
import { PROFILES_WITH_LOGS } from '../../systems/logs.ts';
import { formatMarkdownAsText } from './plain-text.ts';
import { readReferenceEntries, readSystemNotes } from './reference.ts';

interface ExplainIo {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
  readonly width: number;
}

/** Prints the entry of `code`, or lists all codes if it is `null`. Resolves to the exit code. */
export async function explain(
  code: string | null,
  ownProfile: Profile | null,
  io: ExplainIo,
): Promise<number> {
  const runbook = await loadRunbook(PROFILES_WITH_LOGS.values(), ownProfile);
  if (runbook === null) {
    io.error('quorum-probe: explain cannot read deploy/RUNBOOK.md; reinstall quorum-probe\n');
    return 2;
  }
  if (code === null) {
    io.out(formatIndex(runbook, io.width));
    return 0;
  }
  const entry =
    runbook.find(code) ??
    (await readReferenceEntries()).find(({ anchor }) => anchor === toAnchor(code));
  if (entry === undefined) {
    const hint = formatTypoSuggestion(
      code,
      await listNames(runbook),
      'run "quorum-probe explain" to list the codes, and add --profile-file if the code comes from a custom profile',
    );
    io.error(`quorum-probe: unknown code ${quote(code)}; ${hint}\n`);
    return 2;
  }
  io.out(formatEntry(entry, await readSystemNotes(entry.anchor), io.width));
  return 0;
}

async function listNames(runbook: Runbook | null): Promise<readonly string[]> {
  const reference = await readReferenceEntries();
  return [...(runbook?.codes ?? []), ...reference.map(({ anchor }) => anchor)];
}

/** Lists the names that `explain` knows without a custom profile. */
export async function listBuiltInCodes(): Promise<readonly string[]> {
  return await listNames(await loadRunbook(PROFILES_WITH_LOGS.values()));
}

function formatIndex({ groups }: Runbook, width: number): string {
  const lists = groups.map((group) => `${group.title}:\n${formatEntryNames(group)}\n`);
  const hint =
    'Run "quorum-probe explain CODE" to read an entry. "quorum-probe explain metrics" lists the metrics, and "quorum-probe explain glossary" the terms.';
  return lists.join('') + formatMarkdownAsText(hint, width);
}

function formatEntryNames({ subsections }: RunbookSection): string {
  return subsections.map(({ title }) => `  ${title}\n`).join('');
}

function formatEntry(entry: RunbookSection, notes: string, width: number): string {
  const setupHint = needsSetup(entry)
    ? `\n\nThe commands use the variables and shell functions that "quorum-probe explain ${SETUP_ANCHOR}" prints.`
    : '';
  const text = formatMarkdownAsText(entry.markdown + setupHint + notes, width);
  return entry.subsections.length === 0 ? text : `${text}\n${formatEntryNames(entry)}`;
}
