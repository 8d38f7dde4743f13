import { TCP_STATES, type TcpState } from '../../../common/model/socket.ts';
import { parsePort } from './endpoint.ts';
import type { SocketCommandFilters, SocketLineFilter } from './filters.ts';
import { parseTcpStateName } from './row.ts';
import { collectShortFlagLetters } from './shell.ts';

const OPTION_WITH_VALUE = /^(?:-\w*[fADN]|--family|--query|--socket|--net)$/;

/** Parses `ss [OPTIONS] [state NAME | exclude NAME]... [EXPRESSION]`, as described in ss(8). */
export function parseSsArguments(args: readonly string[]): SocketCommandFilters {
  const letters = collectShortFlagLetters(args);
  const isOneFamily = /[46f]/.test(letters) || args.some((arg) => arg.startsWith('--family'));
  const part = isOneFamily ? 'one-family' : null;
  const operands = args.filter(
    (arg, i) => !arg.startsWith('-') && !OPTION_WITH_VALUE.test(args[i - 1] ?? ''),
  );
  const { states, expression } = extractStates(operands.join(' '));
  const filters = expression === '' ? [] : [parseExpression(expression)];
  if (states === null) {
    // If both -a and -l are given, the last one applies (iproute2, misc/ss.c).
    const [all, listening] = [letters.lastIndexOf('a'), letters.lastIndexOf('l')];
    return { listeners: all >= 0 || listening >= 0, connections: all >= listening, part, filters };
  }
  const [onlyState] = states.size === 1 ? states : [];
  return {
    listeners: states.has('listen'),
    connections: states.has('established'),
    part,
    filters,
    ...(onlyState && { onlyState }),
  };
}

function listStatesExcept(...excluded: readonly TcpState[]): readonly TcpState[] {
  return TCP_STATES.filter((state) => !excluded.includes(state));
}

const STATE_GROUPS = new Map<string, readonly TcpState[]>([
  ['all', TCP_STATES],
  ['connected', listStatesExcept('listen', 'close')],
  ['synchronized', listStatesExcept('listen', 'close', 'syn_sent')],
  ['bucket', ['time_wait', 'syn_recv']],
  ['big', listStatesExcept('time_wait', 'syn_recv')],
]);

/**
 * Splits an `ss` filter, such as `state established sport = :80`, into the selected TCP states and
 * the remaining address expression. `states` is `null` if there is no `state` or `exclude` clause.
 */
function extractStates(text: string): { states: Set<TcpState> | null; expression: string } {
  let states: Set<TcpState> | null = null;
  let expression = text;
  for (const [clause, keyword, name = ''] of text.matchAll(/\b(state|exclude|excl) (\S+)/g)) {
    const single = parseTcpStateName(name);
    const named = single === null ? STATE_GROUPS.get(name) : [single];
    // Do not accept an unknown state or `exclude syn-sent`, which hides connection attempts to
    // unreachable peers. The clause stays unparsed, so the `ss` output counts as incomplete.
    if (named === undefined || (keyword !== 'state' && single === 'syn_sent')) continue;
    states ??= new Set(keyword === 'state' ? [] : TCP_STATES);
    for (const state of named) {
      if (keyword === 'state') states.add(state);
      else states.delete(state);
    }
    expression = expression.replace(clause, '');
  }
  return { states, expression: expression.trim() };
}

/** Parses predicates that are combined with `and`, `or`, `not` and parentheses. */
function parseExpression(text: string): SocketLineFilter {
  const tokens = [...(text.match(/[()]|[!=<>]=?|&&?|\|\|?|[^\s()!=<>&|]+/g) ?? [])];
  const filter = parseOr(tokens);
  return tokens.length === 0 ? filter : null;
}

/** Removes the next token if it is one of `expected`. */
function acceptToken(tokens: string[], expected: readonly string[]): boolean {
  const isExpected = expected.includes(tokens[0] ?? '');
  if (isExpected) tokens.shift();
  return isExpected;
}

const OR_OPERATORS = ['or', '|', '||'];

function parseOr(tokens: string[]): SocketLineFilter {
  const left = parseAnd(tokens);
  if (left === null || !acceptToken(tokens, OR_OPERATORS)) return left;
  const right = parseOr(tokens);
  return right && ((row) => left(row) || right(row));
}

/**
 * Parses conditions of an `ss` filter that are joined by `and`. `ss` also treats adjacent
 * conditions without an operator as AND.
 */
function parseAnd(tokens: string[]): SocketLineFilter {
  const left = parseOperand(tokens);
  const [next] = tokens;
  if (left === null || next === undefined || next === ')' || OR_OPERATORS.includes(next))
    return left;
  acceptToken(tokens, ['and', '&', '&&']);
  const right = parseAnd(tokens);
  return right && ((row) => left(row) && right(row));
}

function parseOperand(tokens: string[]): SocketLineFilter {
  if (acceptToken(tokens, ['not', '!'])) {
    const operand = parseOperand(tokens);
    return operand && ((row) => !operand(row));
  }
  if (!acceptToken(tokens, ['('])) return parsePredicate(tokens);
  const group = parseOr(tokens);
  return acceptToken(tokens, [')']) ? group : null;
}

/** Parses `sport = :2181` or `dst 10.0.0.5:2888`. Port ranges and subnets are not supported. */
function parsePredicate(tokens: string[]): SocketLineFilter {
  const field = tokens.shift() ?? '';
  if (!['sport', 'dport', 'src', 'dst'].includes(field)) return null;
  const isNegated = acceptToken(tokens, ['!=', 'ne', 'neq']);
  acceptToken(tokens, ['=', '==', 'eq']);
  const value = tokens.shift() ?? '';
  const endpoint = field.endsWith('port') && !value.includes(':') ? `:${value}` : value;
  const match = /^(?:\*|([\d.]+))?(?::([\w*-]+))?$/.exec(endpoint);
  const [, address, service = '*'] = match ?? [];
  const port = parsePort(service);
  if (value === '' || match === null || typeof port !== 'number') return null;
  return (row) => {
    const end = field.startsWith('s') ? row.local : row.remote;
    const matches =
      (port === 0 || end.port === port) && (address === undefined || end.address === address);
    return matches !== isNegated;
  };
}
