export * from './duration.ts';
export * from './errors.ts';
export * from './member-names.ts';
export * from './transition.ts';
