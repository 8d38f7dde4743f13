import type { RelabelConfig } from '../../deploy/generate/prometheus/keep-list.ts';

/**
 * Returns true if Prometheus keeps the series. Each rule matches the label values joined by `;`.
 */
export function isKept(
  rules: readonly RelabelConfig[],
  name: string,
  labels: Readonly<Record<string, string>>,
): boolean {
  const all: Readonly<Record<string, string>> = { ...labels, __name__: name };
  return rules.every(({ source_labels, regex, action }) => {
    const joined = source_labels.map((label) => all[label] ?? '').join(';');
    return new RegExp(`^(?:${regex})$`).test(joined) === (action === 'keep');
  });
}
