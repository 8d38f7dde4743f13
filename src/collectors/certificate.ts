import { X509Certificate } from 'node:crypto';
import { getErrorMessage } from '../model/format.ts';
import type { Certificate } from '../model/report.ts';
import { MAX_CONFIG_BYTES, readRegularFile } from '../util/regular-file.ts';

/** A Secret that is renewed shows in its pods after a minute or two. */
const RELOAD_INTERVAL_MS = 60_000;

const PEM = /-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g;
/** A subject is whatever its maker wrote: this much of it is shown. */
const MAX_SUBJECT_LENGTH = 200;

export interface CertificateDependencies {
  /** Milliseconds of a clock that never steps back. */
  readonly clock: () => number;
  /** Is told each time that the file cannot be read or understood. */
  readonly onError: (reason: string) => void;
}

/**
 * The certificate in a PEM file that expires first, of the server's own and those it was signed by. Rejects with one
 * line that names the file where there is none, and where the file holds a private key, which is nothing to be given away.
 */
export async function readCertificate(path: string): Promise<Certificate> {
  const text = await readRegularFile(path, MAX_CONFIG_BYTES).catch((error: unknown) => {
    const reason = getErrorMessage(error);
    throw new Error(
      `certificate file ${path} cannot be read: ${reason}; is it mounted in this container?`,
    );
  });
  if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text)) {
    throw new Error(
      `certificate file ${path} holds a private key; give a file with the certificate alone, such as tls.crt`,
    );
  }
  const certificates = (text.match(PEM) ?? []).map((pem) => parseCertificate(pem, path));
  const [first, ...others] = certificates;
  if (first === undefined) {
    throw new Error(
      `certificate file ${path} holds no certificate in PEM form (-----BEGIN CERTIFICATE-----)`,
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
    throw new Error(`certificate file ${path} cannot be understood: ${reason}`);
  }
}

/** Follows a file. Rejects at the start where it cannot be read or understood. */
export async function watchCertificate(path: string, { clock, onError }: CertificateDependencies) {
  let current: Certificate | null = await readCertificate(path);
  let readMs = clock();
  return {
    /** The one that expires first; `null` while none is known. */
    certificate: () => current,
    /** Reads the file again if it is time. Never rejects. */
    async poll(): Promise<void> {
      if (clock() - readMs < RELOAD_INTERVAL_MS) return;
      readMs = clock();
      try {
        current = await readCertificate(path);
      } catch (error) {
        // The one before may have been renewed since: what it says is no longer known.
        current = null;
        onError(getErrorMessage(error));
      }
    },
  };
}
