import { spawn } from 'node:child_process';
import { operation } from 'seedraft/programs';

Object.defineProperty(Array.prototype, 'newest', { value: 1, configurable: true });

export default async function probe({ client }) {
  await operation('spawn', async () => spawn('true'));
  await operation('load', 'the note', () => String(client === 1));
}
