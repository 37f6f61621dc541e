import http from 'node:http';
import net from 'node:net';
import { gzipSync } from 'node:zlib';

http
  .createServer((_, response) => {
    response.setHeader('content-encoding', 'gzip');
    response.end(gzipSync('hello'));
  })
  .listen(80);

net
  .createServer((socket) => socket.on('error', () => {}).on('data', () => socket.write('hello')))
  .listen(7);
