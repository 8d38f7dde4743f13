/** Says what the release of the sidecar's image understands. A sidecar exits on a setting that it does not know. */
import { quote, UsageError } from '../../config/usage-error.ts';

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
  /** Earlier releases exit if the members file does not exist yet. */
  waitsForMembersFile: '0.7.0',
  podManagementPolicy: '0.8.0',
};

/** Ends each message that rests on the release of the image. */
export const STATE_RELEASE_ADVICE =
  'If the image contains another release of quorum-probe, state it with --image-release=VERSION';

/** Returns false if the release is unknown. */
export function isOlderThan(release: string | undefined, other: string): boolean {
  return release !== undefined && release.localeCompare(other, 'en', { numeric: true }) < 0;
}

/** Every earlier release has the form 0.N.0. A test compares this rule with the changelog. */
function isRelease(version: string, currentVersion: string): boolean {
  return (
    version === currentVersion ||
    (/^0\.[1-9]\d*\.0$/.test(version) && isOlderThan(version, currentVersion))
  );
}

/**
 * Reads the release from a tag such as `0.4.0`, `v0.4.0` or `0.4.0-arm64`. A number that no release has,
 * such as `0.1.37` or `v0.1`, is the user's own, so the release is then unknown, as it is for `latest`.
 */
export function readImageRelease(image: string, currentVersion: string): string | undefined {
  const [, version] = /:v?(\d+\.\d+\.\d+)(?:[-_@][^/]*)?$/.exec(image) ?? [];
  return version !== undefined && isRelease(version, currentVersion) ? version : undefined;
}

/** Parses the value of `--image-release`. Throws a UsageError unless this CLI knows the release. */
export function parseImageRelease(text: string, currentVersion: string): string {
  const version = text.replace(/^v/, '');
  if (isRelease(version, currentVersion)) return version;
  throw new UsageError(
    `--image-release: ${quote(text)} is not a release from 0.1.0 to ${currentVersion}; use the version that the image prints for --version, and upgrade this CLI if that version is newer`,
  );
}
