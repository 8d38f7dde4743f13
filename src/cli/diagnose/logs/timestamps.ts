const MONTHS = 'JanFebMarAprMayJunJulAugSepOctNovDec';
const MAX_SEARCHED_CHARS = 100;
const CLOCK = String.raw`(?<hour>\d\d):(?<minute>\d\d):(?<second>\d\d)(?:[.,](?<fraction>\d{1,9}))?(?: ?(?<half>[AP]M)\b|(?<zoneHours>[+-]\d\d):?(?<zoneMinutes>\d\d)\b)?`;

/** ISO 8601 and its variants, a date that starts with the day, and the dates of syslog and Kibana. */
const DATE_FORMATS = [
  String.raw`(?<year>\d{4})[-/.](?<month>\d\d)[-/.](?<day>\d\d)[T ]`,
  String.raw`(?<day>\d\d) (?<month>[A-Z][a-z]{2}) (?<year>\d{4}) `,
  String.raw`(?<month>[A-Z][a-z]{2}) {1,2}(?<day>\d\d?)(?:, (?<year>\d{4}))? (?:@ )?`,
].map((date) => new RegExp(date + CLOCK));

/**
 * Returns the first timestamp near the start of `text` in milliseconds, or null if there is none.
 * A time without an offset counts as UTC, because the result only serves to compare the lines of
 * one server.
 */
export function findTimestampMs(text: string): number | null {
  const start = text.slice(0, MAX_SEARCHED_CHARS);
  // A Unix time has 10 digits for the seconds, and any further digits are a fraction.
  const [, seconds, rest = ''] = /^(\d{10})\.?(\d{0,9})(?:\s|$)/.exec(start) ?? [];
  if (seconds !== undefined) return Number(`${seconds}.${rest}0`) * 1_000;
  for (const format of DATE_FORMATS) {
    const groups = format.exec(start)?.groups;
    if (groups === undefined) continue;
    const { year = '2000', month = '', day, hour, minute, second, fraction = '0' } = groups;
    const monthIndex = MONTHS.includes(month) ? MONTHS.indexOf(month) / 3 : Number(month) - 1;
    const { half, zoneHours = '0', zoneMinutes = '0' } = groups;
    const hours =
      half === undefined ? Number(hour) : (Number(hour) % 12) + (half === 'PM' ? 12 : 0);
    const offset = Number(zoneHours) * 60 + Number(zoneMinutes) * (zoneHours[0] === '-' ? -1 : 1);
    const minuteMs = Date.UTC(
      Number(year),
      monthIndex,
      Number(day),
      hours,
      Number(minute) - offset,
    );
    if (!Number.isNaN(minuteMs)) return minuteMs + Number(`${second}.${fraction}`) * 1_000;
  }
  return null;
}
