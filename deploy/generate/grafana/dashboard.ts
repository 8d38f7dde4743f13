import { DashboardLinkBuilder, DashboardLinkType } from '@grafana/grafana-foundation-sdk/dashboard';
import type { RuleSettings } from '../prometheus/settings.ts';
import { buildEnsembleAnnotations, buildFleetAnnotations } from './annotations.ts';
import { buildFleetProbeRow, buildOverviewRow, ENSEMBLE_DASHBOARD_UID } from './fleet-rows.ts';
import { buildLinkRow, buildNetworkRow, buildPeerRow } from './link-rows.ts';
import { buildOptionalSourcesRow, buildProbeRow, buildTransitionRow } from './probe-rows.ts';
import { buildLabelVariable, createDashboard, serializeDashboard } from './rows.ts';
import { createEnsembleScope, createFleetScope } from './scope.ts';
import { buildSummaryRow } from './summary-row.ts';

/** Returns the JSON of the dashboard for a single ensemble. */
export function buildEnsembleDashboard(settings: RuleSettings): string {
  const scope = createEnsembleScope(settings);
  const builder = createDashboard(
    'Quorum',
    ENSEMBLE_DASHBOARD_UID,
    'Whether the members of an ensemble are connected to their quorum, and if not, why.',
  );
  for (const [index, label] of settings.by.entries()) {
    const before = settings.by.slice(0, index).map((each) => `${each}="$${each}"`);
    builder.withVariable(buildLabelVariable(label, `quorum_probe_ready{${before.join(',')}}`));
  }
  for (const annotation of buildEnsembleAnnotations(scope)) builder.annotation(annotation);
  builder.links([buildFleetLink(), ...buildRunbookLinks(settings)]);
  return serializeDashboard(builder, {
    Ensemble: buildSummaryRow(scope),
    'Sockets and links': buildLinkRow(scope),
    Peers: buildPeerRow(scope),
    'Network and queues': buildNetworkRow(scope),
    Transitions: buildTransitionRow(scope),
    'Optional sources (--ask, --certificate)': buildOptionalSourcesRow(scope),
    Probe: buildProbeRow(scope),
  });
}

/** Returns the JSON of the overview dashboard, which links to each ensemble's dashboard. */
export function buildFleetDashboard(settings: RuleSettings): string {
  const scope = createFleetScope(settings);
  const builder = createDashboard(
    'Quorum: all ensembles',
    'quorum-probe-fleet',
    'Ensembles that have lost their quorum or are about to, and the resource usage of the probes.',
  );
  for (const [index, label] of settings.by.slice(0, -1).entries()) {
    const before = settings.by.slice(0, index).map((each) => `${each}=~"$${each}"`);
    const series = `quorum_probe_ready{${before.join(',')}}`;
    // `.*` also matches series without the label. Single-cluster setups have no cluster label.
    builder.withVariable(
      buildLabelVariable(label, series).multi(true).includeAll(true).allValue('.*'),
    );
  }
  for (const annotation of buildFleetAnnotations(scope)) builder.annotation(annotation);
  builder.links(buildRunbookLinks(settings));
  return serializeDashboard(builder, {
    'All ensembles': buildOverviewRow(scope),
    'All probes': buildFleetProbeRow(scope),
  });
}

function buildFleetLink(): DashboardLinkBuilder {
  return new DashboardLinkBuilder('All ensembles')
    .type(DashboardLinkType.Link)
    .url(`/d/quorum-probe-fleet?\${datasource:queryparam}`)
    .icon('apps')
    .keepTime(true);
}

function buildRunbookLinks({ runbookUrl }: RuleSettings): DashboardLinkBuilder[] {
  if (runbookUrl === null) return [];
  return [
    new DashboardLinkBuilder('Runbook')
      .type(DashboardLinkType.Link)
      .url(runbookUrl)
      .icon('doc')
      .targetBlank(true),
  ];
}
