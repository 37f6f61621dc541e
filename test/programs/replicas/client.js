/** The first client publishes a long note after a second, and the second an unrelated one later. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expose, operation } from 'seedraft/programs';

const socket = connect(80, 'relay').on('error', () => {});
socket.resume();

export default async function publish({ client, iteration }) {
  if (iteration !== 1) return void expose('iteration', iteration);
  expose('began', true);
  await sleep(client === 1 ? 1000 : 1500);
  const note = client === 1 ? 'note-7' : 'note-8';
  await operation('add', note, async () => void socket.write(`${'long '.repeat(20)}${note}\n`));
}
