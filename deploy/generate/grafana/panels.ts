import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import {
  type DataTransformerConfig,
  MappingType,
  type Panel,
  SpecialValueMatch,
  ThresholdsConfigBuilder,
  ThresholdsMode,
  type ValueMapping,
} from '@grafana/grafana-foundation-sdk/dashboard';
import { DataqueryBuilder, PromQueryFormat } from '@grafana/grafana-foundation-sdk/prometheus';
import { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat';
import { PanelBuilder as StateTimelineBuilder } from '@grafana/grafana-foundation-sdk/statetimeline';
import { PanelBuilder as TableBuilder } from '@grafana/grafana-foundation-sdk/table';
import { PanelBuilder as TimeseriesBuilder } from '@grafana/grafana-foundation-sdk/timeseries';
import type { State } from './states.ts';

/** Refers to the Prometheus data source that is selected in the `datasource` variable. */
export const datasource = { type: 'prometheus', uid: '$datasource' };

/** The options that all panel types share. */
export interface PanelSpec {
  readonly title: string;
  readonly description: string;
  /** The panel's width. A dashboard is 24 columns wide. */
  readonly columns: number;
  readonly unit?: string;
  readonly queries: readonly { readonly expr: string; readonly legend: string }[];
}

type QueriedPanel<T> = Builder<Panel> & {
  title(title: string): T;
  description(description: string): T;
  datasource(ref: typeof datasource): T;
  span(columns: number): T;
  height(rows: number): T;
  withTarget(target: DataqueryBuilder): T;
  unit(unit: string): T;
};

function configurePanel<T extends QueriedPanel<T>>(
  panel: T,
  spec: PanelSpec,
  rows: number,
  createQuery = (): DataqueryBuilder => new DataqueryBuilder(),
): T {
  const titled = panel
    .title(spec.title)
    .description(spec.description)
    .datasource(datasource)
    .span(spec.columns)
    .height(rows);
  const withUnit = spec.unit === undefined ? titled : titled.unit(spec.unit);
  return spec.queries.reduce(
    (all, { expr, legend }, index) =>
      all.withTarget(createQuery().refId(getRefId(index)).expr(expr).legendFormat(legend)),
    withUnit,
  );
}

function getRefId(index: number): string {
  return String.fromCharCode(65 + index);
}

/** Builds a time series panel. */
export function buildChart(spec: PanelSpec): TimeseriesBuilder {
  return configurePanel(new TimeseriesBuilder(), spec, 7).lineWidth(1).fillOpacity(8);
}

/** The range of healthy values, as an inclusive minimum or maximum. */
export type HealthyRange = { readonly from: number } | { readonly upTo: number };

/** Builds a stat panel that is green inside the healthy range and red outside it. */
export function buildStat(spec: PanelSpec, healthy: HealthyRange): StatBuilder {
  const steps =
    'from' in healthy
      ? [
          { value: null, color: 'red' },
          { value: healthy.from, color: 'green' },
        ]
      : [
          { value: null, color: 'green' },
          { value: healthy.upTo + 1, color: 'red' },
        ];
  // With a range query, Grafana would keep showing the last value of a series that has disappeared.
  return configurePanel(new StatBuilder(), spec, 4, () => new DataqueryBuilder().instant())
    .mappings([buildUnknownMapping(0)])
    .noValue('unknown')
    .thresholds(new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute).steps(steps));
}

function buildMappings(states: readonly State[]): ValueMapping[] {
  return [
    {
      type: MappingType.ValueToText,
      options: Object.fromEntries(
        states.map(({ value, text, color }, index) => [String(value), { text, color, index }]),
      ),
    },
    buildUnknownMapping(states.length),
  ];
}

function buildUnknownMapping(index: number): ValueMapping {
  return {
    type: MappingType.SpecialValue,
    options: {
      match: SpecialValueMatch.NullAndNan,
      result: { text: 'unknown', color: 'gray', index },
    },
  };
}

/** Builds a state timeline panel with one lane per series. */
export function buildTimeline(spec: PanelSpec, states: readonly State[]): StateTimelineBuilder {
  return configurePanel(new StateTimelineBuilder(), spec, 6)
    .mappings(buildMappings(states))
    .fillOpacity(70);
}

/** A column of a table. */
export interface Column {
  /**
   * A label name or a value field: `Value` for one query, or `Value #A`, `Value #B` for several.
   */
  readonly field: string;
  readonly heading: string;
  readonly unit?: string;
  /**
   * The cell's link. Grafana replaces `${__data.fields.Heading}` with that cell of the same row.
   */
  readonly link?: { readonly title: string; readonly url: string };
  /** Maps the column's numeric values to text and color. */
  readonly states?: readonly State[];
}

/** Returns a column's link to an anchor of the runbook, or no field if the runbook has no URL. */
export function linkToRunbook(runbookUrl: string | null, anchor: string): Pick<Column, 'link'> {
  return runbookUrl === null
    ? {}
    : { link: { title: 'Open the runbook', url: `${runbookUrl}#${anchor}` } };
}

/** Builds a table of instant queries. Series with the same labels are merged into one row. */
export function buildTable(spec: PanelSpec, columns: readonly Column[]): TableBuilder {
  const panel = new TableBuilder()
    .title(spec.title)
    .description(spec.description)
    .datasource(datasource)
    .span(spec.columns)
    .height(7)
    .noValue('none')
    .transformations(buildTransformations(spec.queries.length, columns));
  const withQueries = spec.queries.reduce(
    (all, { expr }, index) =>
      all.withTarget(
        new DataqueryBuilder()
          .refId(getRefId(index))
          .expr(expr)
          .instant()
          .format(PromQueryFormat.Table),
      ),
    panel,
  );
  return columns.reduce((all, { heading, link, states, unit }) => {
    const properties = [
      ...(link === undefined
        ? []
        : [{ id: 'links', value: [{ ...link, targetBlank: !link.url.startsWith('/') }] }]),
      ...(unit === undefined ? [] : [{ id: 'unit', value: unit }]),
      ...(states === undefined ? [] : [{ id: 'mappings', value: buildMappings(states) }]),
    ];
    return properties.length === 0 ? all : all.overrideByName(heading, properties);
  }, withQueries);
}

function buildTransformations(
  queries: number,
  columns: readonly Column[],
): DataTransformerConfig[] {
  const fields = columns.map(({ field }) => field);
  const organize = {
    id: 'organize',
    options: {
      includeByName: Object.fromEntries(fields.map((field) => [field, true])),
      indexByName: Object.fromEntries(fields.map((field, index) => [field, index])),
      renameByName: Object.fromEntries(columns.map(({ field, heading }) => [field, heading])),
    },
  };
  return queries > 1 ? [{ id: 'merge', options: {} }, organize] : [organize];
}
