import assert from 'node:assert/strict';
import { test } from 'node:test';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import * as fc from 'fast-check';
import { detectBinaryFormat } from '../../../../src/cli/scan/listings/lines.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { read } from './reading.ts';

const LINES = [
  'Active Internet connections (servers and established)',
  'Proto Recv-Q Send-Q Local Address           Foreign Address         State       PID/Program name',
  'tcp6       0      0 :::2181                 :::*                    LISTEN      7/java',
  'tcp6       0      0 10.0.0.1:3888           :::*                    LISTEN      7/java',
  'tcp6       0      0 10.0.0.1:3888           10.0.0.2:34536          ESTABLISHED 7/java',
  'tcp6       0     12 10.0.0.1:47032          10.0.0.3:2888           ESTABLISHED 7/java',
  'tcp        0      0 10.0.0.1:22             10.0.0.9:53106          TIME_WAIT   -',
];
const TEXT = LINES.join('\n');

const formatSocket = ({ local, remote, state, txQueueBytes }: Socket): string =>
  `${local.address}:${local.port} ${remote.address}:${remote.port} ${state} ${txQueueBytes}`;
const EXPECTED = read(TEXT).sockets.map(formatSocket);

const escapeHtml = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/** The transformations that chats, emails and logs apply to a listing. */
const MEDIA: readonly (readonly [string, string])[] = [
  ['lines that end in CRLF', LINES.join('\r\n')],
  ['lines that end in CR', LINES.join('\r')],
  ['tabs', TEXT.replace(/ {2,}/g, '\t')],
  ['an indented block', LINES.map((line) => `    ${line}`).join('\n')],
  ['a quoted mail', LINES.map((line) => `> > ${line}`).join('\n')],
  ['a code fence', `Look:\n\`\`\`shell\n${TEXT}\n\`\`\`\n`],
  [
    'a Markdown table',
    LINES.slice(2)
      .map((line) => `| ${line.trim().split(/\s+/).join(' | ')} |`)
      .join('\n'),
  ],
  ['preformatted HTML', `<pre><code>${escapeHtml(TEXT)}</code></pre>`],
  [
    'HTML with non-breaking spaces and <br> tags',
    `<p>${LINES.map((line) => escapeHtml(line).replaceAll(' ', '&nbsp;')).join('<br />')}</p>`,
  ],
  ['non-breaking spaces', TEXT.replaceAll(' ', '\u00a0')],
  ['colours', LINES.map((line) => `\u001b[01;31m\u001b[K${line}\u001b[m\u001b[K`).join('\n')],
  ['JSON log entries', LINES.map((line) => JSON.stringify({ log: `${line}\n` })).join('\n')],
  ['one JSON text', JSON.stringify(TEXT)],
  ['syslog', LINES.map((line) => `Nov 25 10:00:00 zk-0 look[7]: ${line}`).join('\n')],
  ['the lines of docker compose', LINES.map((line) => `zk1      | ${line}`).join('\n')],
  ['numbered lines', LINES.map((line, at) => `${at + 1}:${line}`).join('\n')],
  ['all line breaks lost', LINES.slice(2).join(' ')],
  ['no line break after the command', `[root@zk ~]# netstat -an${LINES.slice(2).join('\n')}`],
];

for (const [title, text] of MEDIA) {
  test(`a listing gives the same sockets with ${title}`, () => {
    const { sockets, hosts } = read(text);
    assert.deepEqual(sockets.map(formatSocket), EXPECTED);
    assert.equal(hosts.length, 1);
  });
}

test('a byte order mark selects UTF-8, or UTF-16 in either byte order', () => {
  const little = Buffer.from(TEXT, 'utf16le');
  const big = Buffer.from(little).swap16();
  for (const bytes of [
    Buffer.concat([Buffer.from([0xff, 0xfe]), little]),
    Buffer.concat([Buffer.from([0xfe, 0xff]), big]),
    Buffer.concat([Buffer.from([0xef, 0xbb, 0xbf]), Buffer.from(TEXT)]),
  ]) {
    assert.equal(detectBinaryFormat(bytes), null);
    assert.deepEqual(read(legacyHookDecode(bytes)).sockets.map(formatSocket), EXPECTED);
  }
});

test('detects archives, images and packet captures', () => {
  for (const [start, what] of [
    [[0x1f, 0x8b, 8], 'gzip'],
    [[0x89, 0x50, 0x4e, 0x47], 'picture'],
    [[0xd4, 0xc3, 0xb2, 0xa1], 'packet capture'],
  ] as const) {
    assert.ok(detectBinaryFormat(Uint8Array.from([...start, 0, 0]))?.includes(what));
  }
});

test('rows that a mailer wrapped between any of their columns are read', async () => {
  const rows = LINES.slice(2, 6).map((line) => line.replace(/\s+7\/java$/, ''));
  const expected = read(rows.join('\n')).sockets.map(formatSocket);
  await fc.assert(
    fc.property(fc.integer({ min: 45, max: 90 }), fc.boolean(), (width, quoted) => {
      const text = rows
        .map((row) => wrapLine(row, width))
        .join('\n')
        .split('\n')
        .map((line) => (quoted ? `> ${line}` : line))
        .join('\n');
      assert.deepEqual(read(text).sockets.map(formatSocket), expected);
    }),
  );
});

/** Breaks a line at the last space before the width, as format=flowed does. */
function wrapLine(line: string, width: number): string {
  if (line.length <= width) return line;
  const at = line.lastIndexOf(' ', width);
  return `${line.slice(0, at).trimEnd()}\n${wrapLine(line.slice(at + 1).trimStart(), width)}`;
}

test('surrounding prose does not change the result', async () => {
  await fc.assert(
    fc.property(
      fc.lorem({ mode: 'sentences' }),
      fc.lorem({ mode: 'sentences' }),
      (before, after) => {
        assert.deepEqual(
          read(`${before}\n\n${TEXT}\n\n${after}`).sockets.map(formatSocket),
          EXPECTED,
        );
      },
    ),
  );
});
