/**
 * Multicasts each value once and counts those it hears. It wrongly assumes that UDP is reliable.
 */
import { createSocket } from 'node:dgram';
import { hostname } from 'node:os';
import { expose } from 'seedraft/programs';

const GROUP = '239.1.1.1';
const heard = [];
const socket = createSocket('udp4').on('message', (bytes) => {
  heard.push(String(bytes));
  expose('heard', heard);
});

socket.bind(5000, () => {
  socket.addMembership(GROUP);
  socket.setMulticastLoopback(false);
  let count = 0;
  const timer = setInterval(() => {
    count += 1;
    socket.send(`value ${count} of ${hostname()}`, 5000, GROUP);
    if (count === 10) clearInterval(timer);
  }, 100);
});
