import * as z from 'zod';

export const labelSelectorSchema = z
  .object({
    matchLabels: z.record(z.string(), z.coerce.string()).nullish(),
    matchExpressions: z
      .array(
        z.object({
          key: z.string(),
          operator: z.string(),
          values: z.array(z.coerce.string()).nullish(),
        }),
      )
      .nullish(),
  })
  .nullish();

/** Evaluates a label selector. An empty selector matches everything. */
export function matchesLabelSelector(
  selector: z.infer<typeof labelSelectorSchema>,
  labels: Readonly<Record<string, unknown>>,
): boolean {
  return (
    Object.entries(selector?.matchLabels ?? {}).every(
      ([key, value]) => String(labels[key]) === value,
    ) &&
    (selector?.matchExpressions ?? []).every(({ key, operator, values }) => {
      const exists = labels[key] !== undefined;
      if (operator === 'Exists') return exists;
      if (operator === 'DoesNotExist') return !exists;
      const isListed = exists && (values ?? []).includes(String(labels[key]));
      return operator === 'In' ? isListed : !isListed;
    })
  );
}

/** Returns true if the labels match the selector. An empty selector matches nothing. */
export function matchesSelector(
  selector: Readonly<Record<string, string>> | null | undefined,
  own: Readonly<Record<string, unknown>> | null | undefined,
): boolean {
  const wanted = Object.entries(selector ?? {});
  return wanted.length > 0 && wanted.every(([key, value]) => own?.[key] === value);
}
