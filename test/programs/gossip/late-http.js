/** Gossips at once, and accepts requests only later. */
import { createServer } from 'node:http';
import './peer.js';

setTimeout(() => createServer().listen(80), 2000);
