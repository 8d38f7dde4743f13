import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatHealthText } from '../../../src/agent/http/health.ts';
import { CHECK_STATUSES } from '../../../src/common/model/vocabulary.ts';
import { formatPrimaryFinding } from '../../../src/common/problems/finding-groups.ts';
import { createCheck, createFinding } from './sample-report.ts';

const MARKS = { pass: '+', warn: '+', fail: '-', unknown: '?' } as const;

test('reasons, findings and query parameters cannot add lines to the response', async () => {
  const text = fc.string({ unit: 'binary' });
  await fc.assert(
    fc.property(
      fc.constantFrom(...CHECK_STATUSES),
      fc.boolean(),
      text,
      text,
      fc.array(text, { minLength: 1, maxLength: 3 }),
      (status, passed, reason, summary, unknown) => {
        const body = formatHealthText(
          {
            endpoint: 'readyz',
            passed,
            checks: [createCheck('client-port', status, reason), createCheck('scan')],
            reason: formatPrimaryFinding([{ ...createFinding('no-quorum', 'critical'), summary }]),
          },
          ['scan', ...unknown],
          true,
        );
        const lines = body.split(/[\n\r\v\f\u0085\u2028\u2029]/u);
        const starts = [
          'no-quorum: ',
          `[${MARKS[status]}]client-port `,
          '[+]scan excluded: ok',
          'warn: some health checks cannot be excluded: no matches for "',
          ...(passed ? [] : ['warn: ?exclude only hides the output of a check']),
          `readyz check ${passed ? 'passed' : 'failed'}`,
          '',
        ];
        assert.equal(lines.length, starts.length);
        for (const [index, start] of starts.entries()) {
          assert.ok(lines[index]?.startsWith(start), start);
        }
      },
    ),
  );
});

test('the main finding is the cause rather than its symptom, and never informational', () => {
  const [info, warning, critical] = [
    createFinding('keepalive-off', 'info'),
    createFinding('stalled-link', 'warning'),
    createFinding('no-quorum', 'critical'),
  ];
  assert.match(formatPrimaryFinding([info, warning, critical]) ?? '', /^stalled-link: /);
  assert.match(formatPrimaryFinding([info, critical]) ?? '', /^no-quorum: /);
  assert.match(formatPrimaryFinding([info, warning]) ?? '', /^stalled-link: /);
  assert.equal(formatPrimaryFinding([info]), null);
});
