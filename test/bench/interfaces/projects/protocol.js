import { defineConfig, defineProtocol, violation } from 'seedraft';
import { register } from 'seedraft/check';
import { FAILS_AFTER, ROWS } from './size.js';

const stored = (records) => records.get('register') ?? { version: 0, value: null };

/** n1 has a register, and copies it to two backups. Each member remembers the values it has seen. */
function member({ name, records }) {
  let { version, value } = stored(records);
  const seen = Array.from({ length: ROWS }, () => ({ version: 0, value: null }));

  function onRequest({ id, f, input }) {
    if (name !== 'n1') return { replies: [{ request: id, refused: 'backup', ask: 'n1' }] };
    if (f === 'read') return { persist: { replies: [{ request: id, output: value }] } };
    [version, value] = [version + 1, input];
    seen.push({ version, value });
    const message = { type: 'Copy', version, value };
    const send = ['n2', 'n3'].map((to) => ({ to, message }));
    const records = version < FAILS_AFTER ? { register: message } : {};
    return { persist: { records, send, replies: [{ request: id, output: null }] } };
  }

  return {
    state: () => ({ version, seen }),
    step({ type, request, message }) {
      if (type === 'Request') return onRequest(request);
      if (type !== 'Receive' || message.version <= version) return undefined;
      ({ version, value } = message);
      seen.push({ version, value });
      return { persist: { records: { register: message } } };
    },
  };
}

function check({ members }) {
  const [primary, ...backups] = members.map(({ records }) => stored(records).version);
  if (backups.every((version) => version <= primary)) return true;
  throw violation('order', `a backup is ahead of n1, which has version ${primary}`);
}

export default defineConfig({
  protocol: defineProtocol({
    name: 'backups',
    members: 3,
    messages: ['Copy'],
    member,
    rules: [{ name: 'order', definition: 'No backup is ahead of n1.', watch: () => ({ check }) }],
    workload: () => ({
      next: (draw) =>
        draw.chance(0.6) ? { f: 'write', input: draw.id } : { f: 'read', readOnly: true },
    }),
    model: register(),
  }),
});
