const DECIMAL_SUFFIXES = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E'];
const BINARY_SUFFIXES = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];

/** Parses a Kubernetes quantity, such as `100m` or `64Mi`. Returns null if it is invalid or negative. */
export function parseQuantity(text: string): number | null {
  const [, digits, suffix = ''] =
    /^\+?(\d+(?:\.\d*)?|\.\d+)([eE][+-]?\d+|[a-zA-Z]*)$/.exec(text) ?? [];
  if (digits === undefined) return null;
  if (BINARY_SUFFIXES.includes(suffix))
    return Number(digits) * 1024 ** BINARY_SUFFIXES.indexOf(suffix);
  const position = DECIMAL_SUFFIXES.indexOf(suffix);
  const amount = Number(position === -1 ? text : `${digits}e${3 * position - 9}`);
  return Number.isFinite(amount) ? amount : null;
}
