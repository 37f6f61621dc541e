/** A service that binds its UDP port at once, but starts its HTTP server only later. */
import { createServer } from 'node:http';
import './peer.js';

setTimeout(() => createServer().listen(80), 2000);
