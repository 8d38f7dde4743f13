import type { PageState } from '../../src/page/view.ts';
import {
  createCheck,
  createEnsembleMember,
  createFinding,
  createLink,
  createPageState,
  createPort,
  createQueryResults,
  NOW,
} from './states.ts';

/** Text that would break out of an element, an attribute, a style, a script or a line. */
export const HOSTILE =
  '"\'><img src=x onerror=alert(1)></title></style></script><script>alert(1)</script>\u0000\u202e\ud800&amp;\r\nevent: beat';

/** A page's state in which every text that comes from outside is hostile. */
export const hostileState: PageState = createPageState(
  {
    member: { name: HOSTILE, addresses: [HOSTILE] },
    profile: HOSTILE,
    checks: [createCheck(HOSTILE, 'fail', HOSTILE)],
    findings: [
      createFinding('no-quorum', 'critical', {
        summary: HOSTILE,
        evidence: [HOSTILE],
        cause: HOSTILE,
        remedy: HOSTILE,
      }),
    ],
    ports: [{ ...createPort('client'), role: HOSTILE, states: { [HOSTILE]: 1 } }],
    links: [
      { ...createLink('quorum', 'inbound', 1), peer: HOSTILE },
      { ...createLink('election', 'outbound', 1), role: HOSTILE },
    ],
    peers: [
      {
        name: `a${HOSTILE}`,
        addresses: [HOSTILE, HOSTILE],
        status: 'linked',
        reach: 'unknown',
        vitals: null,
      },
    ],
    asked: createQueryResults({ mode: 'leader', version: HOSTILE }),
    scan: { ...createPageState({}).report.scan, error: HOSTILE },
  },
  {
    transitions: [
      { at: HOSTILE, kind: 'role', from: HOSTILE, to: HOSTILE, lastedMs: 5, detail: HOSTILE },
    ],
    history: {
      pods: new Map(),
      states: new Map(),
      leader: HOSTILE,
      changes: [
        { kind: 'leader', at: HOSTILE, from: HOSTILE, to: HOSTILE },
        { kind: 'member', at: HOSTILE, name: HOSTILE, to: 'working' },
      ],
    },
    ensemble: {
      reports: new Map(),
      resolveName: (name) => name,
      at: NOW,
      asked: true,
      quorum: { size: 3, majority: 2 },
      members: [
        createEnsembleMember(HOSTILE, 'self', 'leader'),
        createEnsembleMember(`b${HOSTILE}`, 'answered', 'learner'),
      ],
      roles: [HOSTILE],
      links: [
        {
          role: HOSTILE,
          between: [HOSTILE, `b${HOSTILE}`],
          sight: ['up', 'none'],
          oneSided: true,
          need: 'needed',
        },
      ],
      leaders: [HOSTILE],
      reaches: [],
      mismatches: [],
    },
  },
);
