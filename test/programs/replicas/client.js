/** The first client publishes a note after a second. The others ignore what they receive. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { operation } from 'seedraft/programs';

const socket = connect(80, 'relay').on('error', () => {});
socket.resume();

export default async function publish({ client, iteration }) {
  if (client !== 1 || iteration !== 1) return;
  await sleep(1000);
  await operation('add', 'note-7', async () => void socket.write('note-7\n'));
}
