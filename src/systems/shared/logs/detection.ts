/** How to recognize the log of one system. */
export interface LogDetection {
  /** Matches a line that the server writes, but not a line of its client library. */
  readonly pattern: RegExp;
  /** The profiles whose lines this system also writes, because it embeds or derives from them. */
  readonly supersedes?: readonly string[];
  /** Present if the profile describes only one mode of the product that `pattern` recognizes. */
  readonly mode?: {
    /** Matches a line that the product writes only in that mode. */
    readonly pattern: RegExp;
    /** The name to print if the log has no such line. */
    readonly product: string;
  };
  /** The setting that makes the server log more than errors. */
  readonly levelSetting?: string;
}
