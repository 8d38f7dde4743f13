/** Converts changes of a pod template to a CEL expression that makes the same changes to a pod. */
import type { FitRules } from './fit.ts';
import { EXCLUDED_PORTS_ANNOTATION } from './peer-port.ts';
import type { PodDependent } from './pod-traits.ts';
import { SIDECAR_HTTP_PORT } from './sidecar.ts';
import type { FieldChange, Json } from './sidecar-plan.ts';

export function isPodTemplateChange({ path }: FieldChange): boolean {
  return path[0] === 'spec' && path[1] === 'template';
}

/**
 * Formats the expression that returns the JSON patches. The expression examines each new pod,
 * because the template may have changed since the policy was generated.
 */
export function formatPodPatches(changes: readonly FieldChange[], rules: FitRules): string {
  // Every condition sees the unpatched pod, so a second patch that creates a list would empty it.
  return [...new Set(changes.flatMap((change) => formatChange(change, rules)))].join(' +\n');
}

function formatChange({ path, value }: FieldChange, rules: FitRules): readonly string[] {
  const [section, field, key, ...rest] = path.slice(2);
  if (key === undefined || rest.length > 1)
    throw new Error(`an admission policy cannot set ${path.join('.')}`);
  const parent = `${section}.${field}`;
  const pointer = `/${section}/${field}`;
  const createParent = (empty: string) =>
    `(has(object.${parent}) ? [] : ${formatPatch(`"${pointer}"`, empty)})`;
  if (section === 'metadata') {
    const escapedKey = key.replaceAll('~', '~0').replaceAll('/', '~1');
    const text = key === EXCLUDED_PORTS_ANNOTATION ? formatExcludedPorts() : JSON.stringify(value);
    return [createParent('{}'), formatPatch(JSON.stringify(`${pointer}/${escapedKey}`), text)];
  }
  const literal = formatCel(value, ['Object', parent, ...rest].join('.'), '  ', rules);
  const [entryField] = rest;
  if (entryField === undefined) return [createParent('[]'), formatPatch(`"${pointer}/-"`, literal)];
  const name = JSON.stringify(key);
  const isUnset = `object.${parent}.exists(one, one.name == ${name} && !has(one.${entryField}))`;
  const index = `string(object.${parent}.map(one, string(one.name)).indexOf(${name}))`;
  return [
    `(${isUnset} ?\n${formatPatch(`"${pointer}/" + ${index} + "/${entryField}"`, literal)} : [])`,
  ];
}

function formatPatch(pathExpression: string, valueExpression: string): string {
  return `[JSONPatch{op: "add", path: ${pathExpression}, value: ${valueExpression}}]`;
}

/** Formats an expression that appends the sidecar's port to the ports that the pod excludes from Istio. */
function formatExcludedPorts(): string {
  const key = JSON.stringify(EXCLUDED_PORTS_ANNOTATION);
  const ports = `object.metadata.annotations[${key}]`;
  return [
    `!has(object.metadata.annotations) || !(${key} in object.metadata.annotations) ||`,
    `${ports}.trim() == "" ? "${SIDECAR_HTTP_PORT}" :`,
    `${ports} +`,
    `(${ports}.split(",").exists(port, port.trim() in ["${SIDECAR_HTTP_PORT}", "*"]) ? "" : ",${SIDECAR_HTTP_PORT}")`,
  ].join('\n  ');
}

/**
 * Formats a JSON value as a CEL literal for a MutatingAdmissionPolicy. CEL requires a type name
 * before each object. `type` is that name, which is the field's path, such as
 * `Object.spec.containers`. `rules` replaces the value's own fields of the same names.
 */
function formatCel(
  value: Json,
  type: string,
  indent: string,
  rules: Readonly<Record<string, PodDependent<Json>>> = {},
): string {
  const isList = Array.isArray(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const isMap = /\.resources\.\w+$/.test(type);
  const [open, close] = isList ? '[]' : '{}';
  const parts = isList
    ? value.map((one) => formatCel(one, type, `${indent}  `))
    : Object.entries(value).map(([key, inner]) => {
        const choice = rules[key] ?? { cases: [], otherwise: inner };
        const written = formatChoice(choice, `${type}.${key}`, `${indent}  `);
        return `${isMap ? JSON.stringify(key) : key}: ${written}`;
      });
  const line = parts.join(', ');
  const inner = line.length < 80 ? line : `\n${parts.map((one) => `${indent}${one}`).join(',\n')}`;
  return `${isList || isMap ? '' : type}${open}${inner}${close}`;
}

/** The policy defines a variable for each trait of the pod. */
function formatChoice(
  { cases, otherwise }: PodDependent<Json>,
  type: string,
  indent: string,
): string {
  return [
    ...cases.map(
      ([trait, value]) => `variables.${trait} ? ${formatCel(value, type, `${indent}  `)}`,
    ),
    formatCel(otherwise, type, indent),
  ].join(` :\n${indent}`);
}
