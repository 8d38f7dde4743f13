/** Caches the results of pure work. Most of the simulation's time would go to repeating it. */
export function createCache<Value>(): (key: string, compute: () => Value) => Value {
  const values = new Map<string, Value>();
  return (key, compute) => {
    if (values.size > 2_000) values.clear();
    const value = values.get(key) ?? compute();
    values.set(key, value);
    return value;
  };
}
