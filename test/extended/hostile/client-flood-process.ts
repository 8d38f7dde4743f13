import { connect, type Socket } from 'node:net';

/**
 * Runs many clients from one address that reconnect whenever they are disconnected. Prints `ready`
 * when all have connected. Arguments: the port, the number of clients, the request (JSON), `reads`
 * or `unread`, and optionally a text (JSON) to repeat byte by byte.
 */
const [port = '', many = '', text = '""', reading = 'reads', drip = '""'] = process.argv.slice(2);
const first: string = JSON.parse(text);
const dripped: string = JSON.parse(drip);

let connected = 0;
const sockets = new Set<Socket>();

function join(): void {
  const socket = connect(Number(port), '127.0.0.1');
  sockets.add(socket);
  socket.setNoDelay(true);
  socket.on('error', () => {});
  if (reading === 'reads') socket.resume();
  else socket.pause();
  socket.once('connect', () => {
    socket.write(first);
    connected += 1;
    if (connected === Number(many)) process.stdout.write('ready\n');
  });
  socket.once('close', () => {
    sockets.delete(socket);
    join();
  });
}

for (let count = 0; count < Number(many); count += 1) join();

if (dripped !== '') {
  setInterval(() => {
    for (const socket of sockets) if (socket.writable) socket.write(dripped);
  }, 1);
}
