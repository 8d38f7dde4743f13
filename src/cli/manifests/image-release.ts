/** Says what the release in an image's tag understands. A sidecar exits on a setting that it does not know. */

/**
 * The first release with each feature. Every other option of `serve` exists since 0.1.0, which
 * test/released/older-images.test.ts checks against the records.
 */
export const FIRST_RELEASES = {
  /** Earlier releases query Envoy even in a pod without one, so `envoy` is no default for them. */
  defaultEnvoy: '0.4.0',
  alsoAsk: '0.5.0',
  inlineClientConfig: '0.5.0',
  fittedContainer: '0.6.0',
};

/** Returns false if the release is unknown. */
export function isOlderThan(release: string | undefined, other: string): boolean {
  return release !== undefined && release.localeCompare(other, 'en', { numeric: true }) < 0;
}

/**
 * Reads the release from a tag such as `0.4.0`, `v0.4` or `0.4.0-arm64`. A number that no release up to
 * `currentVersion` can have may be the user's own, so the release is then unknown, as it is for `latest`.
 */
export function readImageRelease(image: string, currentVersion: string): string | undefined {
  const [, minor, patch = '.0'] = /:v?(\d+\.\d+)(\.\d+)?(?:[-_.@][^/]*)?$/.exec(image) ?? [];
  if (minor === undefined) return undefined;
  const release = minor + patch;
  return isOlderThan(release, '0.1.0') || isOlderThan(currentVersion, release)
    ? undefined
    : release;
}
