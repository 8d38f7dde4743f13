/**
 * Reads the default status sources of manifests that were generated before 0.11.0. In those, the two
 * variables that overlays edit are blank placeholders, and other variables carry the values.
 */
type Variables = Readonly<Record<string, string | undefined>>;

const DEFAULT_ASK_VARIABLE = 'SIDECAR_DEFAULT_ASK';
const INHERITED_ASK_VARIABLE = 'SIDECAR_INHERITED_ASK';
/** The kubelet expands this reference to the value from `envFrom`, and leaves it as it is if there is none. */
const ASK_REFERENCE = '$(QUORUM_PROBE_ASK)';
/** A space differs from the empty string with which an overlay turns the default off. */
const PLACEHOLDER = ' ';

/** Fills in the placeholders, unless an overlay has set, emptied or deleted them. */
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
