/**
 * The status page's browser script. It applies live updates from the sidecar and implements the
 * copy buttons.
 */

/**
 * A stream that sends nothing for this long (two heartbeats) is replaced. The timeout is needed
 * because a broken `kubectl port-forward` raises no error in the browser.
 */
const HEARTBEAT_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 5_000;
/** The verdict becomes unknown if the last update is older than this. */
const MAX_AGE_MS = HEARTBEAT_TIMEOUT_MS + REQUEST_TIMEOUT_MS;
/** A tab without a stream requests an update at this interval. */
const POLL_INTERVAL_MS = 2_000;

/**
 * The fields of `PageUpdate` in render.ts.
 * @typedef {object} PageUpdate
 * @property {string} title
 * @property {string} verdict
 * @property {string} icon
 * @property {string} spoken
 * @property {Record<string, string>} sections
 */

const root = document.documentElement;
/** @type {EventSource | undefined} */
let source;
/** @type {number | undefined} The timer of the next poll. */
let timer;
let isPolling = false;
/**
 * A browser opens at most six connections to a server, and each stream occupies one. Therefore only
 * the tab that was used last has a stream, and the other tabs poll.
 */
let mayStream = false;
/** The browser's wall-clock time at the last update. Unlike timers, it advances while the computer sleeps. */
let updatedAtMs = Date.now();

/**
 * Returns the sidecar's clock time at the last update, which may differ from the browser's clock.
 */
function getSidecarTime() {
  return new Date(Number(root.dataset['now']));
}

/** @param {string} id @param {string} text */
function setText(id, text) {
  const element = document.getElementById(id);
  if (element && element.textContent !== text) element.textContent = text;
}

/** @param {number} delayMs */
function schedulePoll(delayMs) {
  clearTimeout(timer);
  timer = setTimeout(poll, delayMs);
}

/** Requests the whole content of the page once, and then opens a stream if this tab may have one. */
async function poll() {
  if (isPolling) return;
  isPolling = true;
  closeStream();
  try {
    // `fetch` rejects a relative URL if the page's own URL contains a password.
    const response = await fetch(`${location.origin}${location.pathname}?format=json`, {
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    });
    if (!response.ok) throw new Error(`the sidecar responded with status ${response.status}`);
    const update = await response.json();
    showUpdate(update);
    if (mayStream) openStream();
    markAsCurrent(update.nowMs);
  } catch {
    markAsOutdated();
    schedulePoll(POLL_INTERVAL_MS);
  } finally {
    isPolling = false;
  }
}

function openStream() {
  source = new EventSource('api/v1/stream');
  source.addEventListener('page', ({ data }) => {
    const update = JSON.parse(data);
    showUpdate(update);
    markAsCurrent(update.nowMs);
  });
  source.addEventListener('beat', ({ data }) => markAsCurrent(JSON.parse(data).nowMs));
  // The next poll shows whether the sidecar is gone or only has too many streams.
  source.addEventListener('error', fallBackToPolling);
}

function closeStream() {
  source?.close();
  source = undefined;
}

function fallBackToPolling() {
  if (source === undefined) return;
  closeStream();
  schedulePoll(POLL_INTERVAL_MS);
}

/** @param {PageUpdate} update */
function showUpdate({ title, verdict, icon, spoken, sections }) {
  document.title = title;
  root.dataset['verdict'] = verdict;
  document.getElementById('icon')?.setAttribute('href', icon);
  setText('spoken', spoken);
  for (const [id, html] of Object.entries(sections)) {
    const section = document.getElementById(id);
    const template = document.createElement('template');
    template.innerHTML = html;
    if (section) patchChildren(section, template.content);
  }
}

/** @param {number} nowMs The sidecar's clock time. */
function markAsCurrent(nowMs) {
  updatedAtMs = Date.now();
  Object.assign(root.dataset, { stream: 'live', now: nowMs });
  setText('stream', 'Live');
  schedulePoll(source === undefined ? POLL_INTERVAL_MS : HEARTBEAT_TIMEOUT_MS);
  markLinkedTime();
}

/** Replaces the verdict with "unknown" in the banner, the title, the icon and the announcement. */
function markAsOutdated() {
  // A stream sends only the sections that change, so it would not restore the banner.
  fallBackToPolling();
  if (root.dataset['stream'] === 'lost') return;
  root.dataset['stream'] = 'lost';
  const time = getSidecarTime().toISOString().slice(11, 19);
  setText('stream', `No update since ${time} UTC`);
  const template = document.getElementById('disconnected');
  const { status = '', icon = '', spoken = '' } = template?.dataset ?? {};
  const title = document.title.replace(/^.*?(?= · )/, status);
  const sections = { verdict: template?.innerHTML ?? '' };
  showUpdate({ title, verdict: 'unknown', icon, spoken, sections });
}

function checkAge() {
  if (Date.now() - updatedAtMs > MAX_AGE_MS) markAsOutdated();
}

function startLiveUpdates() {
  const otherTabs = new BroadcastChannel('quorum-probe-stream');
  otherTabs.addEventListener('message', () => {
    mayStream = false;
    fallBackToPolling();
  });
  function takeOverStream() {
    if (document.hidden) return;
    checkAge();
    mayStream = true;
    otherTabs.postMessage('taken');
    if (source === undefined) void poll();
  }
  addEventListener('focus', takeOverStream);
  document.addEventListener('visibilitychange', takeOverStream);
  // No script runs in a frozen tab or in the back/forward cache, so its verdict could not expire.
  document.addEventListener('freeze', markAsOutdated);
  addEventListener('pagehide', ({ persisted }) => persisted && markAsOutdated());
  setInterval(checkAge, 1_000);
  takeOverStream();
  void poll();
}

/**
 * Updates the children of `target` in place. Unlike `innerHTML`, this preserves the focus, scroll
 * positions, radio buttons, clicks in progress and the selection of text that has not changed.
 * @param {Element} target
 * @param {Node} desired
 */
function patchChildren(target, desired) {
  const getKey = (/** @type {Node} */ node) => (node instanceof Element ? node.id : '');
  const remaining = [...target.childNodes];
  for (const child of [...desired.childNodes]) {
    const key = getKey(child);
    const index = key === '' ? 0 : remaining.findIndex((node) => getKey(node) === key);
    const match = remaining[index];
    if (match?.nodeName === child.nodeName && getKey(match) === key) {
      for (const skipped of remaining.splice(0, index + 1).slice(0, -1)) skipped.remove();
      patchNode(match, child);
    } else {
      target.insertBefore(child, remaining[0] ?? null);
    }
  }
  for (const node of remaining) node.remove();
}

/** @param {Node} target @param {Node} desired */
function patchNode(target, desired) {
  if (target.isEqualNode(desired)) return;
  if (target instanceof CharacterData) patchText(target, desired.nodeValue ?? '');
  if (!(target instanceof Element && desired instanceof Element)) return;
  for (const name of new Set([...target.getAttributeNames(), ...desired.getAttributeNames()])) {
    const value = desired.getAttribute(name);
    if (name === 'open' || name === 'data-copied' || value === target.getAttribute(name)) continue;
    if (value === null) target.removeAttribute(name);
    else target.setAttribute(name, value);
  }
  patchChildren(target, desired);
}

/**
 * Replaces the text from its first difference on, so that a selection survives if only a duration
 * after it changes.
 * @param {CharacterData} target
 * @param {string} text
 */
function patchText(target, text) {
  let start = 0;
  while (start < text.length && target.data[start] === text[start]) start += 1;
  target.replaceData(start, target.length - start, text.slice(start));
}

/** If the URL ends in `#at=TIMESTAMP`, draws a marker at that time on each member's timeline. */
function markLinkedTime() {
  for (const marker of document.querySelectorAll('.moment')) marker.remove();
  const rangeSeconds = Number(document.querySelector('.ranges :checked')?.getAttribute('value'));
  const ageMs = getSidecarTime().getTime() - Date.parse(location.hash.replace('#at=', ''));
  const position = 1 - ageMs / 1_000 / rangeSeconds;
  if (!(position >= 0 && position <= 1)) return;
  for (const track of document.querySelectorAll('.track')) {
    const marker = document.createElement('span');
    marker.className = 'moment';
    marker.style.left = `${100 * position}%`;
    track.append(marker);
  }
}

function scrollToLinkedTime() {
  markLinkedTime();
  const hasAnchor = document.getElementById(location.hash.slice(1)) !== null;
  if (!hasAnchor) document.querySelector('.moment')?.closest('section')?.scrollIntoView();
}

/** @param {HTMLButtonElement} button */
async function copyToClipboard(button) {
  const text = button.hasAttribute('data-copy-moment')
    ? new URL(`#at=${getSidecarTime().toISOString()}`, location.href).href
    : (button.previousElementSibling?.textContent?.trim() ?? '');
  try {
    await navigator.clipboard.writeText(text);
    button.toggleAttribute('data-copied', true);
    setTimeout(() => button.removeAttribute('data-copied'), 2_000);
  } catch {
    // Browsers provide the clipboard only over HTTPS and on localhost.
    prompt('Copy this text:', text);
  }
}

root.classList.add('scripted');
addEventListener('click', ({ target }) => {
  if (target instanceof HTMLButtonElement) void copyToClipboard(target);
});

// Only the status page receives live updates. Runbook pages load this script for the copy buttons.
if (root.hasAttribute('data-stream')) {
  addEventListener('change', markLinkedTime);
  addEventListener('hashchange', scrollToLinkedTime);
  scrollToLinkedTime();
  startLiveUpdates();
}
