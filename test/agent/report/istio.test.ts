import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import { peers, silent } from '../quorum/asked-evidence.ts';
import { counters } from '../quorum/observation.ts';
import { getFinding, listByAddress, listCodes, scanOnce, startScans } from '../quorum/scans.ts';
import { answered } from './captured-ensemble.ts';
import {
  type CapturedMember,
  parseCapturedTable,
  queryCapturedEnvoy,
  readIstioCaptures,
  type TestCleanup,
} from './istio-captures.ts';

/** Saved `ss` or `netstat` output has no kernel counters. */
const NO_COUNTERS = { counters: counters({ attemptFails: null, outRsts: null }) };

/** Evaluates each member of a capture. The proxies' responses are included if `t` is given. */
async function evaluateCapture(
  situation: string,
  t: TestCleanup | null = null,
  excluded: Parameters<typeof queryCapturedEnvoy>[2] = {},
): Promise<readonly (readonly [CapturedMember, Report])[]> {
  const [moment] = readIstioCaptures(situation);
  assert.ok(moment);
  const ensemble = listByAddress(...moment.members.map(({ address }) => address));
  return Promise.all(
    moment.members.map(async (member) => {
      const isAsked = t !== null && member.listeners !== undefined;
      const queryResults = isAsked ? await queryCapturedEnvoy(t, member, excluded) : {};
      const seen = { queryResults, podAddresses: [member.address], ...NO_COUNTERS };
      return [member, scanOnce(parseCapturedTable(member), { ensemble }, seen)] as const;
    }),
  );
}

const listProblems = ({ findings }: Report): string[] =>
  findings.flatMap(({ code, severity }) => (severity === 'info' ? [] : [code]));

for (const [situation, cause, remedy] of [
  ['latent-loopback-delivery', /Sidecar zookeeper in namespace mesh/, /^Remove defaultEndpoint/],
  [
    'latent-ports-named-http',
    /^The name or the appProtocol of these/,
    /^Name ports 2888, 3888 tcp-/,
  ],
  [
    'latent-destinationrule-disable',
    /DestinationRule zookeeper in namespace mesh/,
    /ISTIO_MUTUAL in DestinationRule zookeeper/,
  ],
  [
    'strict-one-member-without-sidecar',
    /one of its pods lacks the mesh proxy, .* enableAutoMtls/,
    /^Check whether every pod/,
  ],
] as const) {
  test(`a mesh misconfiguration is reported before the quorum is lost: ${situation}`, async (t) => {
    for (const [member, report] of await evaluateCapture(situation, t)) {
      if (member.listeners === undefined) continue;
      const risk = getFinding(report, 'quorum-at-risk');

      assert.match(risk.cause, cause);
      assert.match(risk.remedy, remedy);
      assert.equal(risk.severity, 'warning');
      assert.equal(report.ready, true);
    }
  });
}

for (const [situation, code, cause, excluded] of [
  ['loopback-delivery', 'mesh-loopback-delivery', /Sidecar zookeeper/, {}],
  ['ports-named-http', 'mesh-refuses-peers', /^The name or the appProtocol of these/, {}],
  ['destinationrule-disable', 'mesh-refuses-peers', /DestinationRule zookeeper/, {}],
  [
    'excluded-inbound-only',
    'mesh-refuses-peers',
    /inbound traffic, but not for outbound traffic/,
    { inbound: '2888,3888,4888' },
  ],
  ['strict-one-member-without-sidecar-no-quorum', 'mesh-refuses-peers', /lacks the mesh proxy/, {}],
] as const) {
  test(`a mesh misconfiguration is the first finding after the quorum is lost: ${situation}`, async (t) => {
    for (const [member, report] of await evaluateCapture(situation, t, excluded)) {
      if (member.listeners === undefined) continue;
      const [first] = report.findings;
      assert.equal(first?.code, code);
      assert.equal(first.certainty, 'confirmed');
      assert.match(first.cause, cause);
    }
  });
}

test('a mesh-wide inbound exclusion is suspected from the sockets', async (t) => {
  for (const [, report] of await evaluateCapture('excluded-inbound-only', t)) {
    const [first] = report.findings;
    assert.deepEqual([first?.code, first?.certainty], ['mesh-refuses-peers', 'suspected']);
  }
});

test('ports that are excluded in both directions are not a misconfiguration', async (t) => {
  const both = { inbound: '2888,3888,4888', outbound: '2888,3888' };
  for (const [, report] of await evaluateCapture('excluded-inbound-only', t, both)) {
    assert.ok(!listCodes(report).some((code) => /^mesh-|^slow-/.test(code)));
  }
});

test('without responses from the proxies, the mesh is suspected before the peers', async () => {
  for (const situation of ['ports-named-http', 'destinationrule-disable']) {
    for (const [, report] of await evaluateCapture(situation)) {
      assert.deepEqual(listProblems(report), ['no-quorum']);
      assert.match(
        getFinding(report, 'no-quorum').cause,
        /^The service mesh may be blocking peer traffic/,
      );
    }
  }
  for (const [situation, code] of [
    ['loopback-delivery', 'mesh-loopback-delivery'],
    ['excluded-inbound-only', 'mesh-refuses-peers'],
  ] as const) {
    for (const [, report] of await evaluateCapture(situation)) {
      assert.equal(report.findings[0]?.code, code);
      assert.equal(report.findings[0].certainty, 'suspected');
    }
  }
});

test('the mesh is not blamed for stopped or partitioned members', async (t) => {
  for (const queryResults of [null, t]) {
    for (const situation of ['two-servers-down', 'one-member-cut-off']) {
      for (const [, report] of await evaluateCapture(situation, queryResults)) {
        assert.ok(!listCodes(report).some((code) => /^mesh-|^quorum-at-risk/.test(code)));
      }
    }
  }
});

test('a healthy ensemble gets only the advice about slow elections', async (t) => {
  for (const situation of ['healthy-permissive', 'healthy-strict']) {
    for (const [, report] of await evaluateCapture(situation, t)) {
      assert.deepEqual(listProblems(report), []);
      assert.equal(report.verdict, 'healthy');
      const { remedy } = getFinding(report, 'slow-elections');
      const filter = JSON.parse(remedy.slice(remedy.indexOf('{'), remedy.lastIndexOf('}') + 1));
      assert.equal(filter.kind, 'EnvoyFilter');
    }
  }
});

test('the member without a sidecar is named with --ask peers', async (t) => {
  const [leader, follower, bare] = await evaluateCapture('strict-one-member-without-sidecar');
  assert.ok(leader && follower && bare);
  const [member] = leader;
  const [{ address }, report] = bare;
  const others = peers([silent(0, 0)], new Map([[address, answered(report)]]));
  const queryResults = { ...(await queryCapturedEnvoy(t, member)), ...others };
  const seen = { queryResults, podAddresses: [member.address], ...NO_COUNTERS };
  const ensemble = listByAddress(member.address, follower[0].address, address);
  const result = scanOnce(parseCapturedTable(member), { ensemble }, seen);
  assert.match(
    getFinding(result, 'quorum-at-risk').cause,
    new RegExp(`no Istio sidecar in ${address}`),
  );
});

/** Findings that are accurate during a startup, an election or a recovery. */
const STATES = ['client-port-closed', 'no-quorum', 'leader-without-quorum', 'stalled-link'];

/** The counter values come from a real startup. */
const SCAN_VARIANTS = {
  'a probe': { mesh: 'auto', attemptFails: 8, outRsts: 90 },
  'a sidecar that queries a healthy proxy': {
    mesh: 'auto',
    attemptFails: 8,
    outRsts: 90,
    asks: true,
  },
  'a probe without counters': { mesh: 'istio-sidecar', attemptFails: null, outRsts: null },
} as const;

for (const situation of ['starting', 'electing', 'after-cut-healed']) {
  for (const [variant, { mesh, attemptFails, outRsts, ...more }] of Object.entries(SCAN_VARIANTS)) {
    test(`no scan blames the mesh or the network: ${situation}, by ${variant}`, async (t) => {
      const [proxy] = readIstioCaptures('healthy-strict')[0]?.members ?? [];
      const queryResults =
        'asks' in more && proxy !== undefined ? await queryCapturedEnvoy(t, proxy) : {};
      const moments = readIstioCaptures(situation);
      const ensemble = listByAddress(
        ...(moments.at(-1)?.members ?? []).map(({ address }) => address),
      );
      const runs = new Map<string, ReturnType<typeof startScans>>();
      for (const { atMs, members } of moments) {
        const failed = attemptFails === null ? null : attemptFails + atMs / 500;
        const known = counters({ activeOpens: 20, attemptFails: failed, outRsts });
        for (const member of members) {
          const scans = runs.get(member.name) ?? startScans({ ensemble, mesh });
          // The startup grace period applies only if the sidecar has seen the server start.
          if (!runs.has(member.name) && situation === 'starting') scans.scan(atMs - 1, []);
          runs.set(member.name, scans);
          const seen = { queryResults, podAddresses: [member.address], counters: known };
          const report = scans.scan(atMs, parseCapturedTable(member), seen);
          const blamed = listProblems(report).filter((code) => !STATES.includes(code));
          assert.deepEqual(blamed, [], `${member.name} at ${atMs}`);
          if (situation !== 'starting') continue;
          const { severity } = report.findings.find(({ code }) => code === 'no-quorum') ?? {};
          assert.notEqual(severity, 'critical');
        }
      }
    });
  }
}
