/** One user of a shared list. It adds notes, and exposes its replica and the users that it sees. */
import { hostname } from 'node:os';
import { expose, operation } from 'seedraft/programs';
import WebSocket from 'ws';
import { WebsocketProvider } from 'y-websocket';
import { Doc } from 'yjs';

const doc = new Doc();
const notes = doc.getArray('notes');
const options = { WebSocketPolyfill: WebSocket };
const { awareness } = new WebsocketProvider('ws://server:1234', 'room', doc, options);

doc.on('update', () => expose('notes', notes.toArray()));
awareness.on('change', () => {
  const names = [...awareness.getStates().values()].map(({ name }) => name);
  expose('present', names);
});
awareness.setLocalState({ name: hostname() });

export default async function edit({ client, iteration }) {
  const note = `note-${client}-${iteration}`;
  await operation('add', note, () => notes.push([note]));
}
