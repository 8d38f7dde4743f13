/**
 * The settings in which a server's container names its login and certificates. Each pattern matches
 * the normalized key of a setting.
 */
export interface LoginSettings {
  /** The settings with the password, by precedence. A key that ends in `.file` or `.path` names a file. */
  readonly passwords?: readonly RegExp[];
  readonly username?: RegExp;
  readonly ca?: RegExp;
  readonly certificate?: RegExp;
  readonly privateKey?: RegExp;
  /** The folder against which the system's image resolves a relative path. */
  readonly configFolder?: string;
  /**
   * The folders in which an image or operator expects ca.crt, tls.crt and tls.key without a setting.
   * `evidence` matches a variable or script of the pod, if the folder could also hold a Java keystore.
   */
  readonly pemFolders?: readonly { readonly path: string; readonly evidence?: RegExp }[];
  /** Matches the images that may enable a login by themselves unless they have the setting `key`. */
  readonly securesItself?: { readonly image: RegExp; readonly key: RegExp };
  /** A chart that generates a new password at every upgrade unless `value` is set, by its pods' label `chart`. */
  readonly rotatingChart?: { readonly label: string; readonly value: string };
  /** The setting that makes a TLS listener require a client certificate. */
  readonly clientAuth?: { readonly key: RegExp; readonly isDefault: boolean };
}

/** What the probe needs in order to read a server's status. */
export type AccessRequirement = 'TLS settings' | 'credentials' | 'SASL';

export interface SettingPattern {
  readonly key: RegExp;
  readonly value: RegExp;
  /** The setting is a list of `LISTENER:VALUE`, in which only the listener between the members counts. */
  readonly isPerListener?: true;
}

/** A rule applies if a setting matches, or if the image protects the status by default. */
export type AccessRule = (SettingPattern | { readonly image: RegExp }) & {
  readonly needs: AccessRequirement;
  /** The rule does not apply if one of these settings exists, because the status is then available without `needs`. */
  readonly unless?: SettingPattern | readonly SettingPattern[];
  /** The rule does not apply if the container also declares this plaintext port. */
  readonly unlessPort?: number;
};

export const ON = /^(?:true|yes|on|1)$/i;
export const OFF = /^(?:false|no|off|0)$/i;
export const SET = /\S/;
/**
 * Excludes a command substitution without a fixed path. Scripts copy an optional password file into
 * a variable that way, so only the variable that names the file shows that there is a password.
 */
export const PASSWORD = /^(?!\$\((?!\w+\))[^/]*$|`[^/]*$)\s*\S/;
export const PORT = /^[1-9]\d*$/;
