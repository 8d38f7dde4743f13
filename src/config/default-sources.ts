/**
 * Carries a manifest's default status sources in a form that every release tolerates. A sidecar exits
 * if a variable with its prefix is unknown, unless that variable is blank. The default therefore has
 * a name without the prefix, and the two variables that overlays edit are blank placeholders.
 */
type Variables = Readonly<Record<string, string | undefined>>;

const DEFAULT_ASK_VARIABLE = 'SIDECAR_DEFAULT_ASK';
const INHERITED_ASK_VARIABLE = 'SIDECAR_INHERITED_ASK';
/** The kubelet expands this reference to the value from `envFrom`, and leaves it as it is if there is none. */
const ASK_REFERENCE = '$(QUORUM_PROBE_ASK)';
/** A space differs from the empty string with which an overlay turns the default off. */
const PLACEHOLDER = ' ';

/** The order matters, because the placeholder hides the value from `envFrom` from later references. */
export function buildDefaultSourceVariables(sources: string): Readonly<Record<string, string>> {
  return {
    QUORUM_PROBE_ALSO_ASK: PLACEHOLDER,
    [INHERITED_ASK_VARIABLE]: ASK_REFERENCE,
    QUORUM_PROBE_ASK: PLACEHOLDER,
    [DEFAULT_ASK_VARIABLE]: sources,
  };
}

/**
 * Fills in the placeholders that no overlay has changed. An overlay for 0.4.0 turns the default off by
 * deleting or emptying `QUORUM_PROBE_ASK`, and one for 0.5.0 does that to `QUORUM_PROBE_ALSO_ASK`.
 */
export function applyDefaultSources(variables: Variables): Variables {
  const { QUORUM_PROBE_ASK: ask, QUORUM_PROBE_ALSO_ASK: alsoAsk } = variables;
  const inherited = variables[INHERITED_ASK_VARIABLE];
  return {
    ...variables,
    QUORUM_PROBE_ASK: ask === PLACEHOLDER && inherited !== ASK_REFERENCE ? inherited : ask,
    QUORUM_PROBE_ALSO_ASK:
      alsoAsk === PLACEHOLDER && ask ? variables[DEFAULT_ASK_VARIABLE] : alsoAsk,
  };
}
