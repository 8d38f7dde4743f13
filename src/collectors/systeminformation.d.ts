/** The package declares types only for its main file. */
declare module 'systeminformation/lib/memory.js' {
  export function mem(): Promise<{ readonly available: number; readonly total: number }>;
}
