import { type Alert, type Makings, maxBy } from './alert.ts';

/** Builds the alert that fires before the certificate in `--certificate` expires. */
export function certificateExpiring({ settings, words }: Makings): Alert {
  const ends = maxBy(settings, ['pod'], 'quorum_probe_certificate_not_after_timestamp_seconds');
  const isNear = maxBy(settings, ['pod'], 'quorum_probe_finding{code="certificate-expiring"}');
  return {
    name: 'QuorumCertificateExpiring',
    expr: `${ends} - time()\nand ${isNear} == 1`,
    for: '10m',
    severity: 'warning',
    summary: `The certificate in ${words.pod} expires soon, or has expired.`,
    description: `The certificate in ${words.pod} expires in {{ $value | humanizeDuration }} (a negative time means that it has expired). After it expires, existing connections keep working but new connections fail.`,
  };
}
