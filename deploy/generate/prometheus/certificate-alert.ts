import type { Alert, AlertContext } from './alert.ts';
import { matchFindings, maxBy } from './promql.ts';

/** Builds the alert that fires before the certificate in `--certificate` expires. */
export function buildCertificateAlert({ settings, templates }: AlertContext): Alert {
  const expiry = maxBy(settings, ['pod'], 'quorum_probe_certificate_not_after_timestamp_seconds');
  const isNear = maxBy(
    settings,
    ['pod'],
    `quorum_probe_finding{${matchFindings('QuorumCertificateExpiring')}}`,
  );
  return {
    name: 'QuorumCertificateExpiring',
    comment:
      'For ten minutes, the sidecar has reported that the certificate in --certificate expires soon or has expired. The value is the remaining time.',
    expr: `${expiry} - time()\nand ${isNear} == 1`,
    for: '10m',
    severity: 'warning',
    summary: `The certificate in ${templates.pod} expires soon, or has expired.`,
    description: `The certificate in ${templates.pod} expires in {{ $value | humanizeDuration }} (a negative time means that it has expired). After it expires, existing connections keep working but new connections fail.`,
  };
}
