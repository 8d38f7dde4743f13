export const MASK = '***';

/** Matches the `://` of a URL, also with the slashes escaped as some JSON encoders do. */
const SCHEME_SEPARATOR = /(:\\?\/\\?\/)/;

/**
 * Matches `user:password@` at the start of a URL's authority. The password extends to the last `@`,
 * because programs log passwords that contain an unescaped `@` or `/`. A port that is followed by
 * a path or by punctuation is not a password, and neither is the tag before an image digest.
 */
const USER_INFO = /^([^\s:/["]*:)(?!\d{1,5}[/?#",])\S+@(?!sha256:)/;

/** Matches a password among the parameters of a URL, as in a JDBC connection string. */
const PASSWORD_PARAMETER = /([?&;][\w.-]{0,32}(?:password|passwd|pwd)=)[^\s&"]+/gi;

/** Replaces the password of each URL in `text` with `***`. The time is linear in the length. */
export function maskUrlPasswords(text: string): string {
  return text
    .split(SCHEME_SEPARATOR)
    .map((part, at) => (at === 0 ? part : part.replace(USER_INFO, `$1${MASK}@`)))
    .join('')
    .replace(PASSWORD_PARAMETER, `$1${MASK}`);
}
