import { getErrorMessage } from '../../../common/util/pure/errors.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';

/** Receives one message for each piece of data that could not be collected. */
export type GapReporter = (message: string) => void;

/**
 * Runs the code that reads or checks one source, so that an exception in it cannot end the
 * inspection. The exception is reported as a gap, and the result is then `unknown`, which must be
 * the value that the source has if it cannot be read. `source` is the subject of the message, such
 * as `zk-0: the server's log`.
 */
export async function collectOrReportGap<T>(
  reportGap: GapReporter,
  source: string,
  unknown: T,
  collect: () => T | Promise<T>,
): Promise<T> {
  try {
    return await collect();
  } catch (error) {
    reportGap(
      `${source} could not be evaluated because of an internal error in quorum-probe: ${sanitizeLine(getErrorMessage(error))}`,
    );
    return unknown;
  }
}
