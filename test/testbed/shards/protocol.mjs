import { defineConfig, defineProtocol, violation } from 'seedraft';

const hasBug = Number(process.env.HAS_BUG);
export default defineConfig({
  protocol: defineProtocol({
    name: 'echo',
    messages: ['Ping'],
    members: [2, 3],
    member: ({ members }) => ({
      step(input) {
        if (input.type !== 'Request') return;
        return {
          send: members.map((to) => ({ to, message: { type: 'Ping' } })),
          replies: [{ request: input.request.id, output: 'pong' }],
        };
      },
      state: () => ({}),
    }),
    rules: [
      {
        name: 'calm',
        definition: 'Nobody cries.',
        watch: () => ({
          check() {
            if (hasBug) throw violation('calm', 'somebody cries');
          },
        }),
      },
    ],
    workload: () => ({ next: () => ({ f: 'ask', input: 1 }) }),
  }),
});
