/** Warns about settings of the server's manifests that would defeat a later rollout or election. */

import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import { explainHttpPorts } from '../../agent/report/findings/mesh/config-causes.ts';
import { CLI_RULES } from '../../systems/cli.ts';
import { listServerSettings } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import { formatObjectName, isServiceOfSet, type StatefulSet } from './manifest.ts';
import { readMeshMode } from './mesh.ts';
import type { Advice } from './messages.ts';
import { listPeerTargetPorts } from './services.ts';
import type { SidecarPlan } from './sidecar-plan.ts';
import { listStartScripts } from './start-scripts.ts';

/** See https://istio.io/latest/docs/ops/configuration/traffic-management/protocol-selection/. */
const HTTP_PROTOCOL = /^(?:http2?|grpc)(?:-|$)|^kubernetes\.io\/h2c$/i;

export function listServerObstacles(
  set: StatefulSet,
  plan: SidecarPlan,
  manifests: Manifests,
): readonly Advice[] {
  return [
    warnAboutFailoverTimeout(set, plan.profile, manifests),
    warnAboutGeneratedPassword(set, plan),
    ...warnAboutHttpPeerPorts(set, plan.profile, manifests),
  ];
}

function warnAboutFailoverTimeout(set: StatefulSet, profile: string, manifests: Manifests): Advice {
  const rule = CLI_RULES.get(profile)?.detection.failoverTimeout;
  if (rule === undefined) return null;
  const timeoutMs = [
    ...listServerSettings(set, profile, manifests).map(({ name, value }) => `${name}=${value}`),
    ...listStartScripts(set, manifests).flatMap(({ lines }) => lines),
  ]
    .map((line) => Number(rule.text.exec(line)?.[1]))
    .find((ms) => ms < rule.minMs);
  return (
    timeoutMs !== undefined &&
    `${rule.name} is ${timeoutMs}, so rollout --failover will refuse to move the primary, because its pause could start a second failover. Set it to at least ${rule.minMs} before the rollout`
  );
}

function warnAboutGeneratedPassword(
  set: StatefulSet,
  { profile, podLogin, access }: SidecarPlan,
): Advice {
  const chart = CLI_RULES.get(profile)?.login?.rotatingChart;
  if (chart === undefined || !podLogin || access?.kind !== 'derived') return null;
  return (
    set.spec.template.metadata?.labels?.['chart'] === chart.label &&
    `this chart generates a new password at every upgrade unless its value ${chart.value} is set, and the running servers would reject that password. Set the value to the current password before the next upgrade`
  );
}

function warnAboutHttpPeerPorts(set: StatefulSet, profile: string, manifests: Manifests): Advice[] {
  if (readMeshMode(set, manifests.objects) !== 'sidecar') return [];
  if (getBuiltInProfile(profile).ports.some(({ usesHttp }) => usesHttp)) return [];
  const peerPorts = listPeerTargetPorts(set, profile, manifests);
  return manifests.services
    .filter((service) => isServiceOfSet(service, set))
    .map((service) => {
      const ports = (service.spec.ports ?? [])
        .filter(({ port, targetPort }) => peerPorts.includes(String(targetPort ?? port)))
        .filter((port) => HTTP_PROTOCOL.test(String(port['appProtocol'] ?? port.name)))
        .map(({ port }) => Number(port));
      const { cause, remedy } = explainHttpPorts(ports);
      return (
        ports.length > 0 &&
        `${formatObjectName(service)} makes the mesh treat the members' binary protocol as HTTP, so they cannot connect. ${cause} ${remedy.replace(/\.$/, '')}`
      );
    });
}
