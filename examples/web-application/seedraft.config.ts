/** What the fuzzer tests. Rules about who may do and see what belong here. */
import { defineConfig } from 'seedraft';
import machine from './machine.ts';

/** A new public operation must be listed here too, so that none is public by mistake. */
const PUBLIC = ['me', 'count', 'tagged'];

export default defineConfig({
  machine,
  scenarios: ['machine'],
  rules: {
    'without a session, only operations listed in PUBLIC succeed': ({
      f,
      caller,
      before,
      rejection,
    }) =>
      caller === undefined ||
      rejection !== undefined ||
      before.sessions.has([caller.id, caller.session]) ||
      PUBLIC.some((name) => name === f),
  },
});
