import { readSignatureSteps } from '../../agent/report/text-remedies.ts';
import type { LogSignature } from '../../common/model/log-schema.ts';
import type { Profile } from '../../common/model/profile.ts';
import { createSection, type RunbookSection } from './sections.ts';
import { renderRemedyMarkdown } from './steps-markdown.ts';

interface SystemSignature {
  readonly system: string;
  readonly signature: LogSignature;
}

/** Creates one section for each code in the profiles' log signatures, sorted by code. */
export function createLogEntries(profiles: readonly Profile[]): readonly RunbookSection[] {
  const signatures = profiles.flatMap(({ title, logs }) =>
    (logs?.signatures ?? []).map((signature) => ({
      system: nameLogSource(title, signature),
      signature,
    })),
  );
  return [...Map.groupBy(signatures, ({ signature }) => signature.code)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([code, group]) => createSection(`### ${code}\n\n${describeSignatures(group)}\n\n`));
}

/**
 * Every profile includes the signatures of ztunnel, whose codes share a prefix. A mode in a profile's title
 * is left out, because a signature can also belong to another mode of that system.
 */
function nameLogSource(title: string, { code }: LogSignature): string {
  return code.startsWith('tunnel-') ? "Istio's ztunnel" : title.replace(/ \(.*\)$/, '');
}

/** Describes the signatures of one code. Systems that have the same text share a paragraph. */
function describeSignatures(signatures: readonly SystemSignature[]): string {
  const byRemedy = Map.groupBy(signatures, ({ signature }) =>
    renderRemedyMarkdown(readSignatureSteps(signature), signature.code, renderRemedyText),
  );
  return [...byRemedy]
    .flatMap(([remedy, sameRemedy]) => [
      ...[...Map.groupBy(sameRemedy, ({ signature }) => describeMeaning(signature))].map(
        ([meaning, sameMeaning]) => `**In the log of ${listSystems(sameMeaning)}:** ${meaning}`,
      ),
      remedy,
    ])
    .join('\n\n');
}

function describeMeaning({ title, cause, symptom }: LogSignature): string {
  const caveat =
    symptom === true ? ' This error can be a symptom of a fault in another member.' : '';
  return escapeMarkdown(`${title.replace(/\.$/, '')}. ${cause}${caveat}`);
}

function listSystems(signatures: readonly SystemSignature[]): string {
  return [...new Set(signatures.map(({ system }) => escapeMarkdown(system)))].join(', ');
}

/** The reader of a served entry has no checkout, so the path of a manual page becomes a link. */
function renderRemedyText(text: string): string {
  return escapeMarkdown(text).replace(/\bdeploy\/([A-Z-]+\.md(?:#[a-z\d-]+)?)/g, '[$1]($1)');
}

/**
 * Escapes a profile's plain text, so that it cannot add HTML, links or formatting to a page. Bare
 * URLs and email addresses are escaped too, because Markdown would turn them into links and ignore
 * the escapes inside them.
 */
function escapeMarkdown(text: string): string {
  return text
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/[\\`*[\]<>&~@]|(?<![a-z\d])_|_(?![a-z\d])|:(?=\/\/)|(?<=www)\./gi, '\\$&');
}
