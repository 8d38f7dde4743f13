import { compareNames } from '../../common/model/member-names.ts';
import { formatDuration } from '../../common/util/pure/duration.ts';
import { createMemberNameFormatter } from '../displayed-members.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import {
  extendStatusPeriod,
  MEMBER_STATUSES,
  type MemberStatus,
  type MemberStatusSample,
  mergeToWorstStatus,
  type StatusPeriod,
  TIMELINE_RETENTION_SECONDS,
} from '../timeline.ts';
import type { PageState } from '../view.ts';

/**
 * The timeline chart divides its time range into at most this many intervals (columns), which
 * limits the size of the SVG even if a member's status changes often.
 */
const MAX_COLUMNS = 300;
const MIN_RANGE_SECONDS = 10;
const ROW_HEIGHT = 18;

const STATUS_LABELS: Readonly<Record<MemberStatus, string>> = {
  ready: 'ready',
  settling: 'settling',
  unknown: 'unknown',
  unreported: 'no report',
  syncing: 'syncing',
  out: 'not ready',
  absent: 'absent',
};

type Bar = MemberStatus | 'leads';
const BARS: readonly Bar[] = [...MEMBER_STATUSES, 'leads'];

/**
 * The vertical position of each kind of bar within a timeline row. The bars differ in position, and
 * the style sheet varies their thickness, so that a reader can distinguish them without relying on
 * colour.
 */
const BAR_Y: Readonly<Record<Bar, number>> = {
  ready: 11,
  settling: 13,
  unknown: 11,
  unreported: 11,
  syncing: 13,
  out: 14,
  absent: 15,
  leads: 2,
};

/**
 * Renders a chart of each member's status over time. By default, the chart spans the recorded
 * history. Radio buttons switch to the last 15 or 30 minutes through CSS, so they work without
 * JavaScript.
 */
export function renderTimeline(state: PageState): Markup {
  const endSeconds = Math.floor(state.nowMs / 1_000) + 1;
  const starts = [...state.timeline.values()].flatMap(([first]) => first?.startSeconds ?? []);
  if (starts.length === 0) return EMPTY_MARKUP;
  const recordedSeconds = Math.min(TIMELINE_RETENTION_SECONDS, endSeconds - Math.min(...starts));
  const fitSeconds = Math.max(MIN_RANGE_SECONDS, recordedSeconds);
  const columnSeconds = Math.ceil(fitSeconds / MAX_COLUMNS);
  const ranges = [
    { id: 'range-fit', label: 'Fit', seconds: fitSeconds },
    { id: 'range-15', label: '15 min', seconds: 15 * 60 },
    { id: 'range-30', label: '30 min', seconds: TIMELINE_RETENTION_SECONDS },
  ];
  const formatName = createMemberNameFormatter(state);
  const rows = [...state.timeline]
    .map(([name, periods]) => ({
      name: formatName(name),
      columns: downsample(periods, endSeconds, columnSeconds),
    }))
    .sort((a, b) => compareNames(a.name, b.name));

  const buttons = ranges.map(
    ({ id, label, seconds }, i) =>
      markup`<label><input type="radio" name="range" id="${id}" value="${seconds}" ${i === 0 ? 'checked' : ''}>${label}</label>`,
  );
  const tracks = rows.map(({ name, columns }, row) => {
    const charts = ranges.map(({ id, seconds }, i) => {
      const width = Math.ceil(seconds / columnSeconds);
      const bars =
        i === 0
          ? markup`<g id="bars-${row}">${drawBars(columns)}</g>`
          : markup`<use href="#bars-${row}"/>`;
      return markup`<svg class="${id}" viewBox="${MAX_COLUMNS - width} 0 ${width} ${ROW_HEIGHT}" preserveAspectRatio="none" aria-hidden="true">${bars}</svg>`;
    });
    return markup`<p class="name">${name}</p>
<div class="track">${charts}<span class="sr-only">${describeColumns(columns, columnSeconds)}</span></div>`;
  });
  const scale = ranges.map(
    ({ id, seconds }) => markup`<span class="${id}">${formatDuration(seconds * 1_000)} ago</span>`,
  );
  const legend = BARS.filter((bar) =>
    rows.some(({ columns }) => columns.some((sample) => hasBar(sample, bar))),
  );
  return markup`<div class="toolbar"><h2>Timeline</h2>
<div class="ranges" role="radiogroup" aria-label="Time range">${buttons}</div>
<button type="button" data-copy-moment>Copy link to this moment</button></div>
<div class="timeline">${tracks}<p class="scale">${scale}<span>now</span></p></div>
<p class="legend">${legend.map(drawLegendItem)}</p>`;
}

/**
 * A member's worst status in each time interval of the chart, oldest first. `null` marks an
 * interval without data.
 */
type Columns = readonly (MemberStatusSample | null)[];

function downsample(
  periods: readonly StatusPeriod[],
  endSeconds: number,
  columnSeconds: number,
): Columns {
  const columns = new Array<MemberStatusSample | null>(MAX_COLUMNS).fill(null);
  const toColumn = (seconds: number) => MAX_COLUMNS - (endSeconds - seconds) / columnSeconds;
  for (const recorded of periods) {
    const period =
      recorded === periods.at(-1) ? extendStatusPeriod(recorded, endSeconds) : recorded;
    const end = Math.min(MAX_COLUMNS, toColumn(period.endSeconds));
    for (let i = Math.max(0, Math.floor(toColumn(period.startSeconds))); i < end; i += 1) {
      columns[i] = mergeToWorstStatus(columns[i] ?? period, period);
    }
  }
  return columns;
}

function hasBar(sample: MemberStatusSample | null | undefined, bar: Bar): boolean {
  return bar === 'leads' ? sample?.isLeader === true : sample?.status === bar;
}

function drawBars(columns: Columns): readonly Markup[] {
  return BARS.map((bar) => {
    const commands: Markup[] = [];
    for (const [i, sample] of columns.entries()) {
      if (!hasBar(sample, bar)) continue;
      if (!hasBar(columns[i - 1], bar)) commands.push(markup`M${i} ${BAR_Y[bar]}`);
      if (!hasBar(columns[i + 1], bar)) commands.push(markup`H${i + 1}`);
    }
    return commands.length === 0
      ? EMPTY_MARKUP
      : markup`<path class="bar ${bar}" d="${commands}"/>`;
  });
}

function drawLegendItem(bar: Bar): Markup {
  const swatch = markup`<svg class="swatch" viewBox="0 0 20 ${ROW_HEIGHT}" aria-hidden="true"><path class="bar ${bar}" d="M0 9H20"/></svg>`;
  return markup`<span>${swatch}${bar === 'leads' ? 'leader' : STATUS_LABELS[bar]}</span> `;
}

/**
 * Summarizes one member's timeline for screen readers, by listing the total time spent in each
 * status.
 */
function describeColumns(columns: Columns, columnSeconds: number): string {
  return MEMBER_STATUSES.flatMap((status) => {
    const seconds = columns.filter((sample) => hasBar(sample, status)).length * columnSeconds;
    return seconds === 0 ? [] : [`${STATUS_LABELS[status]} for ${formatDuration(seconds * 1_000)}`];
  }).join(', ');
}
