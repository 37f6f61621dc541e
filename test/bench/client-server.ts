/** The server process for `client.ts`. It reports its address to its parent, and exits with it. */
import { TestServer } from '../client/server.ts';

const server = await TestServer.start();
server.credits = 1024;
server.isRecording = false;
process.on('disconnect', () => process.exit(0));
process.send!(server.address);
