/** A response that is valid in none of the simulated protocols. */
export const GARBAGE = '<html>\u0001 this is not a response of any protocol\r\n\r\n';
