/** Wraps `make` so that it runs only if the key differs from the key of the previous call. */
export function memoizeLast<Key, Value>(make: (key: Key) => Value): (key: Key) => Value {
  let cached: { readonly key: Key; readonly value: Value } | null = null;
  return (key) => {
    if (cached === null || !Object.is(cached.key, key)) cached = { key, value: make(key) };
    return cached.value;
  };
}
