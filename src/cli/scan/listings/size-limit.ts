/** The heap that the program needs for itself and for the reports. */
const RESERVED_BYTES = 14 * 1024 * 1024;
/** The estimated heap usage per byte of input, which allows for the decoded text and its copies. */
const BYTES_PER_INPUT_BYTE = 4;
/** The estimated heap usage per socket row, from parsing to evaluation. */
const BYTES_PER_ROW = 1024;

/** Thrown if a listing does not fit into the heap, so that the process does not abort instead. */
export class ListingTooLargeError extends Error {
  constructor(limit: string) {
    super(
      `the input has more than ${limit}, which is the most that fits within the Node.js heap limit; remove the rows of client connections, or run scan with more memory: node --max-old-space-size=4096 PATH/main.js scan`,
    );
  }
}

/**
 * Returns how many socket rows of an input of `inputBytes` fit into a heap of `heapBytes`. Throws if
 * the text alone does not fit.
 */
export function computeRowLimit(inputBytes: number, heapBytes: number): number {
  const maxInputBytes = Math.floor(Math.max(heapBytes - RESERVED_BYTES, 0) / BYTES_PER_INPUT_BYTE);
  if (inputBytes > maxInputBytes) throw new ListingTooLargeError(`${maxInputBytes} bytes`);
  return Math.floor(((maxInputBytes - inputBytes) * BYTES_PER_INPUT_BYTE) / BYTES_PER_ROW);
}
