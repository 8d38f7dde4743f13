import type { Endpoint } from '../../../common/model/socket.ts';
import type { SocketOutputLine } from './filters.ts';
import type { SocketToolName } from './formats.ts';

const LOCAL_ADDRESS = '198.51.100.7';
const REMOTE_ADDRESS = '203.0.113.9';
const EPHEMERAL_PORT = 40_001;

export interface ExampleSocketOwner {
  readonly program: string;
  readonly pid: number;
}

type Endpoints = Pick<SocketOutputLine, 'local' | 'remote'>;

/**
 * Creates example lines of netstat, ss or lsof output for a port. The caller runs the user's
 * filters, such as grep, on these lines to find out whether the filters hide sockets on that port.
 */
export function createExampleSocketRows(
  tool: SocketToolName,
  { port, listens, process }: { port: number; listens: boolean; process: ExampleSocketOwner },
): readonly SocketOutputLine[] {
  const connect = (localPort: number, remotePort: number): Endpoints => ({
    local: { address: LOCAL_ADDRESS, port: localPort },
    remote: { address: REMOTE_ADDRESS, port: remotePort },
  });
  const listen = (address: string): Endpoints => ({
    local: { address, port },
    remote: { address: '0.0.0.0', port: 0 },
  });
  const sockets = listens
    ? ['0.0.0.0', '::', LOCAL_ADDRESS].map(listen)
    : [connect(port, EPHEMERAL_PORT), connect(EPHEMERAL_PORT, port)];
  return sockets.flatMap((socket) =>
    formatRows(tool, socket, process).map((text) => ({ ...socket, text })),
  );
}

function formatRows(
  tool: SocketToolName,
  { local, remote }: Endpoints,
  { program, pid }: ExampleSocketOwner,
): string[] {
  const listens = remote.port === 0;
  const state = listens ? 'LISTEN' : 'ESTABLISHED';
  const [from, to] = [formatEndpoint(tool, local), formatEndpoint(tool, remote)];
  switch (tool) {
    case 'netstat':
    case 'columns':
      // A dual-stack server's rows start with tcp6.
      return ['tcp', 'tcp6'].map(
        (family) => `${family} 0 0 ${from} ${to} ${state} ${pid}/${program}`,
      );
    case 'bsd-netstat':
      return [`tcp4 0 0 ${from} ${to} ${state}`];
    case 'windows-netstat':
      return [`  TCP ${from} ${to} ${listens ? 'LISTENING' : state} ${pid}`];
    case 'ss':
      return [
        `${listens ? state : 'ESTAB'} 0 50 ${from} ${to} users:(("${program}",pid=${pid},fd=2))`,
      ];
    case 'lsof':
      return [
        `${program} ${pid} root 23u IPv4 23787 0t0 TCP ${from}${listens ? '' : `->${to}`} (${state})`,
      ];
    case 'proc':
      return [
        `   0: ${from} ${to} ${listens ? '0A' : '01'} 00000000:00000000 00:00000000 00000000`,
      ];
  }
}

function formatEndpoint(tool: SocketToolName, { address, port }: Endpoint): string {
  if (tool === 'proc') {
    const bytes = Buffer.from(address.split('.').map(Number).reverse());
    const hex = `${bytes.toString('hex').padStart(8, '0')}:${port.toString(16).padStart(4, '0')}`;
    return hex.toUpperCase();
  }
  return `${address}${tool === 'bsd-netstat' ? '.' : ':'}${port === 0 ? '*' : port}`;
}
