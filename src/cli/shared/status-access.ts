import { CLI_RULES } from '../../systems/cli.ts';
import type { AccessRequirement, SettingPattern } from '../../systems/shared/logins.ts';
import type { ContainerSummary } from './containers.ts';
import { listPeerListeners } from './declared-ports.ts';
import type { ServerConfigSetting } from './from-settings.ts';

/**
 * Lists what the probe needs to read the status of a server with these settings, and the evidence
 * for each need. The settings' values are not returned, because they may be passwords.
 */
export function listAccessRequirements(
  profile: string,
  settings: readonly ServerConfigSetting[],
  { image, ports }: Pick<ContainerSummary, 'image' | 'ports'>,
): ReadonlyMap<AccessRequirement, string> {
  // The members use the first of several listeners, whose names ignore case.
  const listener = listPeerListeners(profile, settings)[0]?.toUpperCase();
  const selectEntry = (list: string): string =>
    list
      .split(',')
      .map((entry) => entry.trim().split(':'))
      .find(([name]) => name?.toUpperCase() === listener)?.[1] ?? '';
  const find = ({ key, value, isPerListener }: SettingPattern) =>
    settings.find(
      (setting) =>
        key.test(setting.key) &&
        value.test(isPerListener ? selectEntry(setting.value) : setting.value),
    );
  return new Map(
    (CLI_RULES.get(profile)?.access ?? []).flatMap((rule): [AccessRequirement, string][] => {
      if ([rule.unless ?? []].flat().some(find)) return [];
      if ('image' in rule)
        return rule.image.test(image) ? [[rule.needs, "the image's default"]] : [];
      const found = find(rule);
      if (ports.some((port) => port === rule.unlessPort && String(port) !== found?.value))
        return [];
      return found === undefined ? [] : [[rule.needs, `${found.name} is set`]];
    }),
  );
}
