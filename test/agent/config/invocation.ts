import {
  type CliArgsAndEnvironment,
  type ParsedCliCommand,
  parseCliCommand,
} from '../../../src/agent/config/invocation.ts';

export interface TestInputs {
  readonly argv?: readonly string[];
  readonly environment?: CliArgsAndEnvironment['environment'];
  /** The text of the configuration file, whatever its name. */
  readonly file?: string;
  readonly hostname?: string;
  /** The text of /etc/hosts. */
  readonly hosts?: string;
}

/** Resolves an invocation on a host named zk-0 with an otherwise empty environment. */
export function invoke({
  argv = [],
  environment = {},
  file,
  hostname = 'zk-0',
  hosts,
}: TestInputs): Promise<ParsedCliCommand> {
  return parseCliCommand({
    argv,
    environment,
    hostname,
    hostsFile: () => hosts ?? null,
    readText: async () => {
      if (file === undefined) throw Object.assign(new Error('missing'), { code: 'ENOENT' });
      return file;
    },
  });
}
