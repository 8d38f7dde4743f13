import { X509Certificate } from 'node:crypto';
import { type TextFileReader, watchFiles } from '../../common/io/file-watcher.ts';
import type { Certificate } from '../../common/model/report.ts';
import { getErrorMessage } from '../../common/util/pure/errors.ts';
import { MAX_CONFIG_BYTES, readRegularFile } from '../../common/util/regular-file.ts';

/**
 * How often the certificate file is checked for changes. A shorter interval would gain little, because the
 * kubelet takes a minute or two to update a mounted Secret.
 */
const RELOAD_INTERVAL_MS = 60_000;

const PEM = /-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g;
/** A certificate's subject name is truncated to this length, because it is untrusted input. */
const MAX_SUBJECT_LENGTH = 200;

export interface CertificateWatcherDependencies {
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  /** Called once for each change to the certificate file that cannot be read or parsed. */
  readonly onError: (reason: string) => void;
}

/**
 * Reads a PEM file and returns the certificate that expires first. Rejects if the file has no
 * certificate, or if it contains a private key, to which the sidecar should not have access.
 */
export async function readCertificate(
  path: string,
  read: TextFileReader = readRegularFile,
): Promise<Certificate> {
  const text = await read(path, MAX_CONFIG_BYTES).catch((error: unknown) => {
    const reason = getErrorMessage(error);
    throw new Error(
      `certificate file ${path} cannot be read: ${reason}; is it mounted in this container?`,
    );
  });
  if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text)) {
    throw new Error(
      `certificate file ${path} contains a private key; use a file that contains only certificates, such as tls.crt`,
    );
  }
  const certificates = (text.match(PEM) ?? []).map((pem) => parseCertificate(pem, path));
  const [first, ...others] = certificates;
  if (first === undefined) {
    throw new Error(
      `certificate file ${path} contains no PEM certificate; expected a block that starts with -----BEGIN CERTIFICATE-----`,
    );
  }
  return others.reduce((one, other) => (other.notAfter < one.notAfter ? other : one), first);
}

function parseCertificate(pem: string, path: string): Certificate {
  try {
    const { subject, validFrom, validTo } = new X509Certificate(pem);
    return {
      subject: (subject ?? '').replaceAll('\n', ', ').slice(0, MAX_SUBJECT_LENGTH),
      notBefore: new Date(validFrom).toISOString(),
      notAfter: new Date(validTo).toISOString(),
    };
  } catch (error) {
    const reason = getErrorMessage(error);
    throw new Error(`certificate file ${path} cannot be parsed: ${reason}`);
  }
}

/**
 * Reloads a certificate file periodically. Rejects if the file is unreadable or invalid at the
 * start.
 */
export async function watchCertificate(
  path: string,
  { clock, onError }: CertificateWatcherDependencies,
) {
  const file = await watchFiles((read) => readCertificate(path, read), { error: onError, clock });
  let checkedMs = clock();
  return {
    /**
     * Returns the certificate that expires first. If the file becomes invalid, the last valid version
     * is kept, so that a broken renewal does not silence the alert about the expiry.
     */
    certificate: file.value,
    /** Checks the certificate file again if `RELOAD_INTERVAL_MS` has passed. Never rejects. */
    async poll(): Promise<void> {
      if (clock() - checkedMs < RELOAD_INTERVAL_MS) return;
      checkedMs = clock();
      await file.poll();
    },
  };
}
