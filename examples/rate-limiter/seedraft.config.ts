import { defineConfig, reject } from 'seedraft';
import machine, { LIMIT, WINDOW_MS } from './machine.ts';

export default defineConfig({
  machine,
  // One list that forgets nothing: too costly to serve, and easy to get right.
  model: {
    state: () => ({ all: [] as { user: string; end: number }[] }),
    commands: {
      admit({ all }, user, { time }) {
        const open = all.filter((one) => one.user === user && one.end > time);
        if (open.length === LIMIT) return reject('LIMITED', { until: open[0]!.end });
        all.push({ user, end: time + WINDOW_MS });
        return { left: LIMIT - 1 - open.length };
      },
    },
  },
});
