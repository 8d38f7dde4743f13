import { AnnotationQueryBuilder } from '@grafana/grafana-foundation-sdk/dashboard';
import { datasource } from './panels.ts';
import type { QueryScope } from './scope.ts';

interface Annotation {
  readonly name: string;
  readonly color: string;
  /** Grafana draws the annotation whenever this query returns a value. */
  readonly expr: string;
  readonly text: string;
}

/** Builds the annotations for a member that breaks, recovers or becomes the leader. */
export function buildEnsembleAnnotations({
  select,
}: QueryScope): readonly AnnotationQueryBuilder[] {
  const became = (verdict: string): string => {
    const counted = select('transitions_total', `to="${verdict}"`);
    return `sum by (pod) (${counted} - ${counted} offset 1m) > 0`;
  };
  const leads = `max by (pod) (${select('member_role', 'role="leader"')})`;
  const ledBefore = `max by (pod) (${select('member_role', 'role="leader"')} offset 1m)`;
  return [
    buildAnnotation({
      name: 'Broken',
      color: 'red',
      expr: became('broken'),
      text: '{{pod}} is broken',
    }),
    buildAnnotation({
      name: 'Healthy again',
      color: 'green',
      expr: became('healthy'),
      text: '{{pod}} is healthy',
    }),
    buildAnnotation({
      name: 'Leaders',
      color: 'blue',
      expr: `${leads} > ${ledBefore}`,
      text: '{{pod}} became the leader',
    }),
  ];
}

/** Builds the fleet dashboard's annotation, which spans the time in which QuorumLost fires. */
export function buildFleetAnnotations({ settings }: QueryScope): readonly AnnotationQueryBuilder[] {
  const chosen = settings.by.slice(0, -1).map((label) => `${label}=~"$${label}"`);
  const matchers = ['alertname="QuorumLost"', 'alertstate="firing"', ...chosen].join(',');
  const path = settings.by.map((label) => `{{${label}}}`).join('/');
  return [
    buildAnnotation({
      name: 'Lost quorums',
      color: 'red',
      expr: `ALERTS{${matchers}}`,
      text: `${path} has no quorum`,
    }),
  ];
}

function buildAnnotation({ name, color, expr, text }: Annotation): AnnotationQueryBuilder {
  return new AnnotationQueryBuilder()
    .name(name)
    .datasource(datasource)
    .enable(true)
    .iconColor(color)
    .expr(expr)
    .step('60s')
    .titleFormat(name)
    .textFormat(text);
}
