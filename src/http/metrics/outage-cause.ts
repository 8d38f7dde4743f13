import { stripDomain } from '../../model/member-names.ts';
import { isAddress } from '../../model/names.ts';
import { OUTAGE_SENTENCES } from '../../problems/outage-causes.ts';
import { defineGauge, type MetricsInput, type Sample } from './definition.ts';

const LEAST_SPECIFIC_FIRST = Object.keys(OUTAGE_SENTENCES).toReversed();

function toSample(code: keyof typeof OUTAGE_SENTENCES, name: string, reason = ''): Sample {
  const { text, namesNoMember } = OUTAGE_SENTENCES[code];
  const member = isAddress(name) ? name : stripDomain(name);
  return {
    labels: { cause: text, member: namesNoMember ? '' : member, reason },
    value: 1 + LEAST_SPECIFIC_FIRST.indexOf(code),
  };
}

function listSamples({ report: { member, quorum }, watched }: MetricsInput): Sample[] {
  const reason = quorum.writesBlockedBy ?? quorum.writesFailing;
  const samples = (quorum.causes ?? []).flatMap(({ code, peers }) => {
    if (peers === undefined) return toSample(code, member.name);
    const watchedPeers = new Set(watched.peers);
    return peers.filter((peer) => watchedPeers.has(peer)).map((peer) => toSample(code, peer));
  });
  return reason === undefined ? samples : [toSample(reason, member.name, reason), ...samples];
}

export const outageCauseMetric = defineGauge(
  'quorum_probe_outage_cause',
  'A fault that can explain an outage. The label cause is the start of a sentence, which the label member completes, and reason is set for blocked writes. A page starts with the cause that has the highest value in its ensemble. After the fault has ended, the series is 0 for five minutes and disappears. The texts and values can change between releases.',
  { labels: ['cause', 'member', 'reason'], endsWithZero: true, samples: listSamples },
);
