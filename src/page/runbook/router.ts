import { type Request, type Response, Router } from 'express';
import type { Profile } from '../../common/model/profile.ts';
import type { Report } from '../../common/model/report.ts';
import { sendHtml } from '../send-html.ts';
import { createIndex, loadRunbook, needsSetup, type Runbook, SETUP_ANCHOR } from './lookup.ts';
import { createSection, type RunbookSection, readManualPage } from './sections.ts';

interface RunbookRouterDependencies {
  readonly builtInProfiles: readonly Profile[];
  /** The profile that this sidecar uses, which may come from `--profile-file`. */
  readonly profile: Profile;
  readonly getReport: () => Report;
}

const NOT_FOUND = createSection(
  '## Entry not found\n\nThe runbook has no entry with this name. [All codes](#) lists the valid names.\n',
);
const NOT_INSTALLED = createSection('## Entry not found\n\nThe runbook is not installed.\n');

/** Serves the runbook's entries, their index and the manual's other pages, as HTML to browsers and otherwise as Markdown. */
export function createRunbookRouter({
  builtInProfiles,
  profile,
  getReport,
}: RunbookRouterDependencies): Router {
  let runbook: Runbook | null = null;
  let index: RunbookSection | null = null;

  async function sendSection(
    request: Request,
    response: Response,
    select: (loaded: Runbook) => RunbookSection | null,
  ): Promise<void> {
    runbook ??= await loadRunbook(builtInProfiles, profile);
    const section = runbook === null ? null : select(runbook);
    response.vary('Accept');
    if (section === null) response.status(404);
    if (prefersHtml(request)) {
      const shown = section ?? (runbook === null ? NOT_INSTALLED : NOT_FOUND);
      const setup =
        section === null || section.isManualPage ? null : (runbook?.find(SETUP_ANCHOR) ?? null);
      const { renderRunbookPage } = await import('./page.ts');
      sendHtml(response, renderRunbookPage(shown, setup, getReport()));
    } else if (section === null) {
      const reason =
        runbook === null ? 'the runbook is not installed' : '/runbook lists the valid names';
      response.type('text/plain').send(`runbook section not found; ${reason}\n`);
    } else {
      response.type('text/plain').send(formatServedMarkdown(section));
    }
  }

  const router = Router();
  router.get('/runbook', async (request, response) => {
    // The page's links are relative, so they resolve correctly only after a trailing slash.
    if (prefersHtml(request) && !request.path.endsWith('/')) {
      response.vary('Accept').redirect('runbook/');
      return;
    }
    await sendSection(request, response, (loaded) => {
      index ??= createIndex(loaded);
      return index;
    });
  });
  router.get('/runbook/:code', async (request, response) => {
    const { code } = request.params;
    // The links of an entry resolve correctly only without a trailing slash.
    if (prefersHtml(request) && request.path.endsWith('/')) {
      response.vary('Accept').redirect(`../${encodeURIComponent(code)}`);
      return;
    }
    const manualPage = await readManualPage(code);
    await sendSection(request, response, (loaded) => manualPage ?? loaded.find(code));
  });
  return router;
}

/** Each entry has an address of its own, so a link to an anchor of RUNBOOK.md must lead to that address. */
function formatServedMarkdown(section: RunbookSection): string {
  if (section.isManualPage) return section.markdown.replace(/\]\(RUNBOOK\.md#?/g, '](./');
  const setupHint = needsSetup(section)
    ? `The commands use the variables and shell functions in [Start here](#${SETUP_ANCHOR}).\n`
    : '';
  return (section.markdown + setupHint).replace(/(?<!\\)\]\(#/g, '](./');
}

function prefersHtml(request: Request): boolean {
  return request.accepts(['text/plain', 'text/html']) === 'text/html';
}
