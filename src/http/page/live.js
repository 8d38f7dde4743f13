/**
 * The status page's browser script. It applies live updates from the sidecar and implements the
 * copy buttons.
 */

/**
 * The page reconnects if the sidecar sends nothing for this long (three heartbeats). The timeout is
 * needed because a broken `kubectl port-forward` raises no error in the browser.
 */
const HEARTBEAT_TIMEOUT_MS = 15_000;
const RETRY_MS = 2_000;

const root = document.documentElement;
/** @type {EventSource | undefined} */
let source;
/** @type {number | undefined} The pending heartbeat timeout or reconnection. */
let timer;
/** @type {Map<string, string>} Section updates that have not been applied yet. */
const pendingSections = new Map();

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

/** @param {() => void} callback @param {number} delayMs */
function resetTimer(callback, delayMs) {
  clearTimeout(timer);
  timer = setTimeout(callback, delayMs);
}

function connect() {
  source?.close();
  source = new EventSource('api/v1/stream');
  source.addEventListener('page', ({ data }) => {
    const { nowMs, title, verdict, icon, spoken, sections } = JSON.parse(data);
    document.title = title;
    root.dataset['verdict'] = verdict;
    document.getElementById('icon')?.setAttribute('href', icon);
    setText('spoken', spoken);
    for (const [id, html] of Object.entries(sections)) pendingSections.set(id, html);
    refresh(nowMs);
  });
  source.addEventListener('beat', ({ data }) => refresh(JSON.parse(data).nowMs));
  source.addEventListener('error', handleDisconnect);
  resetTimer(handleDisconnect, HEARTBEAT_TIMEOUT_MS);
}

function handleDisconnect() {
  source?.close();
  root.dataset['stream'] = 'lost';
  const time = getSidecarTime().toISOString().slice(11, 19);
  setText('stream', `Connection lost, retrying. Last update: ${time} UTC.`);
  resetTimer(connect, RETRY_MS);
}

/** @param {number} nowMs */
function refresh(nowMs) {
  Object.assign(root.dataset, { stream: 'live', now: nowMs });
  setText('stream', 'Live');
  resetTimer(handleDisconnect, HEARTBEAT_TIMEOUT_MS);
  const selection = getSelection();
  for (const [id, html] of pendingSections) {
    const section = document.getElementById(id);
    // Postpone the update of a section in which the user has selected text, so that the selection
    // is not lost.
    if (!section || (selection?.type === 'Range' && selection.containsNode(section, true)))
      continue;
    const template = document.createElement('template');
    template.innerHTML = html;
    patchChildren(section, template.content);
    pendingSections.delete(id);
  }
  markLinkedTime();
}

/**
 * Updates the children of `target` in place. Unlike `innerHTML`, this preserves the focus, scroll
 * positions, radio buttons and clicks in progress.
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
  if (!(target instanceof Element && desired instanceof Element)) {
    target.nodeValue = desired.nodeValue;
    return;
  }
  for (const name of new Set([...target.getAttributeNames(), ...desired.getAttributeNames()])) {
    const value = desired.getAttribute(name);
    if (name === 'open' || name === 'data-copied' || value === target.getAttribute(name)) continue;
    if (value === null) target.removeAttribute(name);
    else target.setAttribute(name, value);
  }
  patchChildren(target, desired);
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
  addEventListener('pagehide', () => source?.close());
  addEventListener('pageshow', ({ persisted }) => persisted && connect());
  scrollToLinkedTime();
  connect();
}
