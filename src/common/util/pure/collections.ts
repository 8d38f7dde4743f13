/** Caches the result of `compute` for each immutable object, until that object is garbage collected. */
export function memoizeByObject<Key extends object, Value extends NonNullable<unknown>>(
  compute: (key: Key) => Value,
): (key: Key) => Value {
  const known = new WeakMap<Key, Value>();
  return (key) => {
    const before = known.get(key);
    if (before !== undefined) return before;
    const value = compute(key);
    known.set(key, value);
    return value;
  };
}

/** Wraps `compute` so that it runs only if an argument differs from that of the previous call. */
export function memoizeLast<Keys extends readonly unknown[], Value>(
  compute: (...keys: Keys) => Value,
): (...keys: Keys) => Value {
  let cached: { readonly keys: Keys; readonly value: Value } | null = null;
  return (...keys) => {
    if (cached === null || cached.keys.some((key, at) => !Object.is(key, keys[at])))
      cached = { keys, value: compute(...keys) };
    return cached.value;
  };
}

/** Returns all occurrences of the most frequent item. */
export function findMostFrequent<Item>(items: Iterable<Item>): readonly Item[] {
  const groups = [...Map.groupBy(items, (item) => item).values()];
  return groups.sort((one, other) => other.length - one.length)[0] ?? [];
}

export function createZeroCounts<Key extends string>(keys: readonly Key[]): Record<Key, number>;
export function createZeroCounts(keys: readonly string[]) {
  return Object.fromEntries(keys.map((key) => [key, 0]));
}
