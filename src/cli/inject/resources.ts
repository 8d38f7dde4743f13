/** The sidecar's requests and limits, and the option `--sidecar-resources`, which changes them. */
import { quote, UsageError } from '../../common/input/usage-error.ts';
import { createListOptionType } from '../../common/input/values.ts';
import { NODE_RESOURCES } from '../kubectl/pod-resources.ts';
import { parseQuantity } from '../kubectl/quantity.ts';

type Quantities = Readonly<Record<string, string>>;
export type Resources = { readonly requests?: Quantities; readonly limits?: Quantities };

/**
 * The default has no CPU limit, because a throttled sidecar responds later to health checks. The CPU
 * request exceeds the average use, because on a saturated node it decides how long a garbage collection
 * or a scrape delays the next readiness probe.
 */
export const SIDECAR_RESOURCES = {
  requests: { cpu: '50m', memory: '64Mi' },
  limits: { memory: '128Mi' },
};

/** The limits in a pod that needs a CPU limit. See "Under a CPU limit" in deploy/MEASURED.md. */
export const SIDECAR_LIMITS = { cpu: '200m', ...SIDECAR_RESOURCES.limits };

/**
 * With less memory, the kernel keeps rereading the Node.js binary. With less CPU, the sidecar is not
 * known to pass its probes.
 */
const MIN_LIMITS: Quantities = { cpu: '50m', memory: '96Mi' };
const OMITTED = 'none';

/** Returns NaN for a missing or invalid quantity, so that every comparison with it is false. */
export function readAmount(quantity: string | undefined): number {
  return parseQuantity(quantity ?? '') ?? Number.NaN;
}

function parseEntry(text: string) {
  const [, side, name = '', value = ''] = /^(requests|limits)\.([^=]+)=(.*)$/.exec(text) ?? [];
  if (!NODE_RESOURCES.includes(name)) {
    throw new UsageError(
      `${quote(text)} is not a request or a limit; write requests.NAME=QUANTITY or limits.NAME=QUANTITY, where NAME is one of ${NODE_RESOURCES.join(', ')}`,
    );
  }
  if (value !== OMITTED && !(readAmount(value) >= 0))
    throw new UsageError(
      `${quote(text)} has no valid quantity; use a value such as 100m, 128Mi or ${OMITTED}`,
    );
  if (side === 'limits' && readAmount(value) < readAmount(MIN_LIMITS[name])) {
    throw new UsageError(
      `${quote(text)} is too low, and a failing sidecar keeps its pod unready; set at least ${MIN_LIMITS[name]}`,
    );
  }
  return { side, name, value };
}

export function parseResourceOverrides(text: string): Resources {
  const entries = createListOptionType(parseEntry, ({ side, name }) => `${side}.${name}`).parse(
    text,
  );
  const collect = (wanted: keyof Resources): Quantities =>
    Object.fromEntries(
      entries.filter(({ side }) => side === wanted).map(({ name, value }) => [name, value]),
    );
  const [requests, limits] = [collect('requests'), collect('limits')];
  const excess = NODE_RESOURCES.find(
    (name) => readAmount(requests[name]) > readAmount(limits[name]),
  );
  if (excess !== undefined)
    throw new UsageError(
      `requests.${excess} exceeds limits.${excess}; lower the request or raise the limit`,
    );
  return { requests, limits };
}

/** The sidecar has one thread, and no container gets by with less than a mebibyte. */
const MAX_PLAUSIBLE_CORES = 4;
const MIN_PLAUSIBLE_BYTES = 2 ** 20;

/** Warns about quantities that Kubernetes accepts, but whose unit is probably a mistake, as in `memory=64m`. */
export function warnAboutUnlikelyUnits(given: Resources = {}): string[] {
  return Object.entries(given).flatMap(([side, quantities]) =>
    Object.entries(quantities).flatMap(([name, value]) => {
      const amount = readAmount(value);
      const lead = `--sidecar-resources: ${side}.${name}=${value} means`;
      const number = Number.parseFloat(value);
      if (name === 'cpu')
        return amount > MAX_PLAUSIBLE_CORES
          ? `${lead} ${amount} whole cores, although the sidecar uses less than one. Did you mean ${number}m?`
          : [];
      return amount > 0 && amount < MIN_PLAUSIBLE_BYTES
        ? `${lead} ${amount} bytes. Did you mean ${number}Mi?`
        : [];
    }),
  );
}

/**
 * Applies the user's values. If the user sets only a request or only a limit, the other value follows it
 * if the two were equal, or if the request would otherwise exceed the limit.
 */
export function overrideResources(defaults: Resources, given: Resources = {}): Resources {
  const requests = { ...defaults.requests, ...given.requests };
  const limits = { ...defaults.limits, ...given.limits };
  for (const [name, request] of Object.entries(requests)) {
    const limit = limits[name];
    if (limit === undefined || [request, limit].includes(OMITTED)) continue;
    const wereEqual = defaults.requests?.[name] === defaults.limits?.[name];
    if (!wereEqual && readAmount(request) <= readAmount(limit)) continue;
    const isTooLowForLimit = readAmount(request) < readAmount(MIN_LIMITS[name]);
    if (given.requests?.[name] === undefined) requests[name] = limit;
    else if (given.limits?.[name] === undefined && !isTooLowForLimit) limits[name] = request;
  }
  return Object.fromEntries(
    Object.entries({ requests, limits }).flatMap(([side, quantities]) => {
      const kept = Object.entries(quantities).filter(([, value]) => value !== OMITTED);
      return kept.length === 0 ? [] : [[side, Object.fromEntries(kept)]];
    }),
  );
}
