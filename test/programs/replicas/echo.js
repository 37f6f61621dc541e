/** Two replicas that never agree, and so answer each other for ever. */
import { connect, createServer } from 'node:net';
import { hostname } from 'node:os';

let round = 0;
const talk = (socket) => socket.on('data', () => socket.write(`my state ${++round} differs`));
createServer(talk).listen(80);
if (hostname() === 'echo-2') setTimeout(() => talk(connect(80, 'echo-1')).write('hello'), 100);
