import { sanitizeLine } from './terminal.ts';
import { MASK, maskUrlPasswords } from './url-passwords.ts';

/** The last word of the name of a password. A name such as `PASSWORD_FILE` does not hold a secret. */
const PASSWORD = String.raw`(?:(?:pass(?:words?|wd|phrase)|pwd|(?:\b|_|store|key|require)pass)(?:[_.-]?(?:\d{1,3}|hash))?|masterauth|primaryauth|_auth|superdigest)`;
/** The last word of the name of another secret. Sentences often use these words for other things. */
const TOKEN = '(?:secret|token|credentials?|cookie|(?:api|access|secret|private|account)[_.-]?key)';
const SECRET_NAME = `(?:${PASSWORD}|${TOKEN})`;

/** An optional quotation mark, which is escaped if the text is part of a JSON string. */
const QUOTE = String.raw`(?:\\?["'])?`;
/** The separator between two arguments of a command, as in `-a X` or `["-a", "X"]`. */
const ARGUMENT_GAP = String.raw`(?:${QUOTE},[ \t]{0,8}(?=\\?["'])|["']?[ \t]{1,40})`;
/** A quoted value extends to the end of the line if the line was truncated. */
const QUOTED_VALUE = String.raw`"(?:[^"\\\n]|\\.)*"?|\\"(?:(?!\\").)*(?:\\")?|'[^'\n]*'?`;
const BARE_VALUE = String.raw`(?!\*\*\*)[^\s"]*[^\s"'\\,;)\]}]`;
const VALUE = `${QUOTED_VALUE}|${BARE_VALUE}`;

/** Values that tell whether a secret is set, which helps with a diagnosis. */
const NOT_A_SWITCH = String.raw`(?!${QUOTE}(?:yes|no|true|false|null|none|\[hidden\]|<\w{1,20}>)(?![^\s"'\\,;)\]}]))`;
/** Words that continue a sentence about a password. */
const NOT_A_SENTENCE = String.raw`(?!(?:a|an|and|are|as|at|auth|authentication|because|but|can|cannot|configuration|configured|could|directive|disabled|does|empty|enabled|error|expired|failed|file|for|from|has|in|incorrect|invalid|is|may|missing|must|not?|of|on|open|option|or|parameter|permission|provided|required|set|setting|should|the|to|too|unable|verification|was|were|will|with|wrong)[.,:;]?(?!\S))`;
/** Requires a value with a digit or a very long one, and excludes paths and addresses. */
const LOOKS_RANDOM = String.raw`(?![/(]|\w{1,10}://)(?=\S{0,60}\d|[\w+/=-]{20})(?=\S{6})`;

/** Creates a pattern whose first group is kept and whose second group is the secret. */
function createRule(prefix: string, value = VALUE, flags = 'gim'): RegExp {
  return new RegExp(`(${prefix})${NOT_A_SWITCH}(${value})`, flags);
}

/** Every repetition in a prefix has an upper limit, so that the time is linear. */
const RULES = [
  // HTTP headers.
  createRule(
    String.raw`authorization${QUOTE}[:=] {0,8}\[?${QUOTE}(?:(?:Basic|Bearer|ApiKey|Token|Negotiate) |${LOOKS_RANDOM})`,
    BARE_VALUE,
  ),
  createRule(String.raw`\bBearer ${LOOKS_RANDOM}`),
  // Environment variables, properties and flags with an equals sign.
  createRule(`${SECRET_NAME}(?:=(?!>)| {1,8}= {1,8}| {0,8}=> {0,8})`),
  // The users of a JAAS login module.
  createRule(String.raw`\buser_(?!name|id)\w{1,60}=`, QUOTED_VALUE),
  // JSON keys, and the name and value of a container's environment variable.
  createRule(
    String.raw`${SECRET_NAME}\\?["'](?:, ?\\?"value\\?")? {0,8}: {0,8}`,
    String.raw`${QUOTED_VALUE}|\d+|\[[^\]\n]*\]?`,
  ),
  // A YAML key at the start of a line, whose value may contain spaces.
  createRule(
    String.raw`^[ \t-]{0,40}[\w.-]{0,80}${SECRET_NAME}:[ \t]{1,40}${NOT_A_SENTENCE}`,
    String.raw`${QUOTED_VALUE}|\S.*`,
  ),
  createRule(String.raw`(?:${PASSWORD}|\w${TOKEN}):[ \t]{0,40}${NOT_A_SENTENCE}`),
  createRule(String.raw`${TOKEN}:[ \t]{0,40}${LOOKS_RANDOM}`),
  // Flags whose value is the next argument.
  createRule(
    String.raw`(?<![\w-])--?[\w.-]{0,60}${SECRET_NAME}${ARGUMENT_GAP}(?!${QUOTE}--)${NOT_A_SENTENCE}`,
  ),
  createRule(
    String.raw`(?<![\w-])(?:--(?:proxy-)?user|-u)(?:=|${ARGUMENT_GAP})?${QUOTE}(?!\d{1,10}:\d{1,10}\b)[\w.@-]{1,80}:`,
  ),
  // Configuration directives and commands.
  createRule(
    String.raw`\b(?:requirepass|masterauth|primaryauth|sentinel-pass|(?:auth-pass|add_user|change_password|authenticate_user) \S{1,80}|addauth digest)${ARGUMENT_GAP}${NOT_A_SENTENCE}`,
  ),
  createRule(String.raw`\b(?:setuser|user) \S{1,80} (?:\S{1,80} ){0,8}>`, BARE_VALUE),
  // Sentences.
  createRule(
    String.raw`\b(?:(?:using|with) (?:the )?pass(?:word|phrase)|password (?:is|was)(?: set to)?:?) ${NOT_A_SENTENCE}`,
  ),
  createRule(String.raw`\b(?:password|passphrase) (?:(?=["'])|${LOOKS_RANDOM})`),
  createRule(String.raw`\b(?:token|api key) ${LOOKS_RANDOM}`),
  // A JSON Web Token, such as the token of a service account.
  createRule(String.raw`(?<![\w.-])`, String.raw`eyJ[\w-]{8,}\.[\w.-]+`, 'g'),
];

/** Short flags and arguments that hold a password only after the name of a certain program. */
const COMMAND_RULES = [
  {
    command: /\w-(?:cli|benchmark)\b/,
    rule: createRule(
      String.raw`(?<![\w-])(?:-a|(?:AUTH|auth)(?: [\w-]{1,60}(?= [^\s|&;>-]))?)${ARGUMENT_GAP}(?!or '-u'|failed|[\w-]{1,60} \*\*\*(?<=(?:AUTH|auth) \S{1,60} \*\*\*))`,
      VALUE,
      'g',
    ),
  },
  {
    command: /\b(?:mysql|mariadb)/,
    rule: createRule(String.raw`(?<![\w-])-p(?!["'],)`, VALUE, 'g'),
  },
  {
    command: /(?:\b(?:cqlsh|mongo|mongosh|sshpass|login)|mqadmin)\b/,
    rule: createRule(String.raw`(?<![\w-])-p${ARGUMENT_GAP}`, VALUE, 'g'),
  },
  { command: /\bnodetool\b/, rule: createRule(String.raw`(?<![\w-])-pw${ARGUMENT_GAP}`) },
];

/**
 * Replaces the passwords and tokens in untrusted text, such as a log line or a Kubernetes event,
 * with `***`. The time is linear in the length. The program's own sentences must not pass through
 * this function, because it may also mask a harmless word after the name of a secret.
 */
export function maskSecrets(text: string): string {
  let masked = maskUrlPasswords(text);
  for (const { command, rule } of COMMAND_RULES) {
    const start = masked.search(command);
    if (start >= 0) masked = masked.slice(0, start) + applyRule(masked.slice(start), rule);
  }
  return RULES.reduce(applyRule, masked);
}

/** Prepares a line that another program wrote, such as a log line or an event, to be shown or saved. */
export function quoteUntrustedLine(text: string, maxChars?: number): string {
  return sanitizeLine(maskSecrets(text), maxChars);
}

function applyRule(text: string, rule: RegExp): string {
  return text.replace(rule, (match: string, prefix: string, value: string) => {
    const quote = /^\\?["']/.exec(value)?.[0] ?? '';
    // An empty password is often the cause of a failure.
    return value === quote + quote ? match : prefix + quote + MASK + quote;
  });
}
