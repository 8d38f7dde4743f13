/** Wraps `make` so that it runs only if the key differs from the key of the previous call. */
export function keepNewest<Key, Value>(make: (key: Key) => Value): (key: Key) => Value {
  let kept: { readonly key: Key; readonly value: Value } | null = null;
  return (key) => {
    if (kept === null || !Object.is(kept.key, key)) kept = { key, value: make(key) };
    return kept.value;
  };
}
