/**
 * The status page's live part, run by browsers. It fetches the page again when the agent's stream says that it has
 * changed, and with each heartbeat, as its times go on; it says when the stream is lost, and opens it again. Without
 * it the page is a still one.
 */

/** Three missed heartbeats: a dead tunnel raises no error by itself. */
const SILENCE_MS = 15_000;
const RETRY_MS = 2_000;
const FOCUSABLE = 'a, summary, [tabindex]';
/** How far back the timeline goes. */
const TIMELINE_MS = 30 * 60_000;

const root = document.documentElement;
/** @type {EventSource | undefined} */
let source;
/** @type {number | undefined} */
let retry;
/** @type {number | undefined} */
let silence;

/** @param {string} id */
function byId(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`The page has no element "${id}".`);
  return element;
}

/** @param {string} id @param {string} words */
function say(id, words) {
  const element = byId(id);
  if (element.textContent !== words) element.textContent = words;
}

function open() {
  source?.close();
  source = new EventSource('api/v1/stream');
  source.addEventListener('changed', hear);
  source.addEventListener('alive', hear);
  source.addEventListener('error', lose);
  listen();
}

function hear() {
  listen();
  renew().then(() => {
    root.dataset['stream'] = 'live';
    say('stream-words', 'Live');
  }, lose);
}

function listen() {
  clearTimeout(silence);
  silence = setTimeout(lose, SILENCE_MS);
}

function lose() {
  clearTimeout(silence);
  source?.close();
  root.dataset['stream'] = 'lost';
  say('stream-words', `Stream lost, trying again. State of ${root.dataset['at']}.`);
  clearTimeout(retry);
  retry = setTimeout(open, RETRY_MS);
}

/** @type {Promise<void> | undefined} */
let renewing;
let isOld = false;

/** Shows the page of now. Changes that come meanwhile are shown together afterwards. */
function renew() {
  isOld = true;
  renewing ??= (async () => {
    while (isOld) {
      isOld = false;
      const answer = await fetch('', { cache: 'no-store' });
      if (!answer.ok) throw new Error(`The agent answered ${answer.status}.`);
      show(new DOMParser().parseFromString(await answer.text(), 'text/html'));
    }
  })().finally(() => {
    renewing = undefined;
  });
  return renewing;
}

/** What was last put into each part of the page, by its id. */
const shown = new Map();

/** @param {Document} page the page of now */
function show(page) {
  document.title = page.title;
  const { verdict, at, now } = page.documentElement.dataset;
  Object.assign(root.dataset, { verdict, at, now });
  for (const { id, innerHTML } of page.querySelectorAll('section')) {
    const place = byId(id);
    // What is marked, as to be copied, stays until it is let go.
    const isMarked = getSelection()?.type === 'Range' && getSelection()?.containsNode(place, true);
    if (shown.get(id) === innerHTML || isMarked) continue;
    replace(place, innerHTML);
    shown.set(id, innerHTML);
  }
  say('spoken', page.getElementById('spoken')?.textContent ?? '');
  markMoment();
}

/**
 * Puts new content into a part of the page and keeps what its reader did there.
 * @param {HTMLElement} place
 * @param {string} html escaped by the agent
 */
function replace(place, html) {
  const opened = Array.from(place.querySelectorAll('details[open]'), ({ id }) => id);
  const focused = place.querySelector(':focus')?.textContent;
  place.innerHTML = html;
  for (const id of opened) document.getElementById(id)?.setAttribute('open', '');
  const next = Array.from(place.querySelectorAll(FOCUSABLE)).find(
    ({ textContent }) => textContent === focused,
  );
  if (next instanceof HTMLElement) next.focus({ preventScroll: true });
}

/** Marks the moment that the address names after `#at=` in every row of the timeline. */
function markMoment() {
  for (const old of document.querySelectorAll('.moment')) old.remove();
  const agoMs = Number(root.dataset['now']) - Date.parse(location.hash.replace('#at=', ''));
  if (!(agoMs >= 0 && agoMs <= TIMELINE_MS)) return;
  for (const track of document.querySelectorAll('.track')) {
    const mark = document.createElement('span');
    mark.className = 'moment';
    mark.style.left = `${100 * (1 - agoMs / TIMELINE_MS)}%`;
    track.append(mark);
  }
}

function goToMoment() {
  markMoment();
  const isEvent = document.getElementById(location.hash.slice(1)) !== null;
  if (!isEvent && document.querySelector('.moment')) byId('timeline').scrollIntoView();
}

addEventListener('hashchange', goToMoment);
addEventListener('pagehide', () => source?.close());
addEventListener('pageshow', ({ persisted }) => {
  if (persisted) open();
});
goToMoment();
open();
