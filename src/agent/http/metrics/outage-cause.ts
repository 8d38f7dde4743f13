import { createNameShortener } from '../../../common/model/member-names.ts';
import { OUTAGE_SENTENCES, rankSentence } from '../../../common/problems/outage-causes.ts';
import { defineGauge, type MetricsInput, type Sample } from './definition.ts';

function toSample(code: keyof typeof OUTAGE_SENTENCES, member: string, reason = ''): Sample {
  const { text, kind, namesNoMember } = OUTAGE_SENTENCES[code];
  return {
    labels: { cause: text, kind, member: namesNoMember ? '' : member, reason },
    value: rankSentence(code),
  };
}

function listSamples({ report: { member, quorum }, watched }: MetricsInput): Sample[] {
  const reason = quorum.writesBlockedBy ?? quorum.writesFailing;
  if (reason === undefined && quorum.causes === undefined) return [];
  const shorten = createNameShortener([member.name, ...watched.peers].map((name) => ({ name })));
  const self = shorten(member.name);
  const samples = (quorum.causes ?? []).flatMap(({ code, peers }) => {
    if (peers === undefined) return toSample(code, self);
    return watched.peers.flatMap((peer) =>
      peers.includes(peer) ? toSample(code, shorten(peer)) : [],
    );
  });
  return reason === undefined ? samples : [toSample(reason, self, reason), ...samples];
}

export const outageCauseMetric = defineGauge(
  'quorum_probe_outage_cause',
  'The first finding of the member as a sentence for the page. The label cause is the start of the sentence, which the label member completes. The label kind is cause, exit or symptom, and reason is set for blocked writes. A page starts with the cause that has the highest value in its ensemble. After the fault has ended, the series is 0 for five minutes and disappears. The texts and values can change between releases.',
  { labels: ['cause', 'kind', 'member', 'reason'], endsWithZero: true, samples: listSamples },
);
