import nodeModule from 'node:module';

/**
 * The Node.js flags with which a test process loads TypeScript.
 *
 * Before Node.js 22.15, module hooks run in a separate thread. There, tsx needs about twice the CPU
 * time of typescript-hooks.js to load a test. It also renames every closure at run time, which slows
 * down the property tests. Later releases use tsx, because they replace the API that
 * register-typescript.js calls.
 */
export const TYPESCRIPT_FLAGS: readonly string[] =
  'registerHooks' in nodeModule
    ? ['--import', 'tsx']
    : ['--enable-source-maps', '--import', new URL('register-typescript.js', import.meta.url).href];
