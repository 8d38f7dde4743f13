/** The parts of a login, by the names of their files in the sidecar. */
export const LOGIN_PARTS = ['username', 'password', 'ca.crt', 'server.crt'] as const;

/** A part of the login that the user has named with `--login-key`. */
export interface LoginKey {
  readonly file: (typeof LOGIN_PARTS)[number];
  /** The name of the Secret. */
  readonly name: string;
  readonly key: string;
}

export function formatLoginKeys(keys: readonly LoginKey[]): string {
  return `--login-key ${keys.map(({ file, name, key }) => `${file}=${name}/${key}`).join(',')}`;
}
