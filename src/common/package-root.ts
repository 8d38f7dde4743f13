/**
 * The folder that contains package.json. It is two levels above both this file and the bundle's
 * `dist/chunks`, so the path is right with and without a build.
 */
export const PACKAGE_ROOT = new URL('../../', import.meta.url);
