/** What a live query needs from the member in whose process it runs. */

import type { LiveEnd, LivePort } from '../../../machine/src/index.ts';
import type { ClientReply } from '../../../replica/src/index.ts';
import type { Gateway } from '../gateway.ts';

interface Options extends Pick<LivePort, 'lastIndex' | 'beforeClose'> {
  /** How a refused read ends the live query, or null to read again. */
  endFor(refusal: Extract<ClientReply, { type: 'Refused' }>): LiveEnd | null;
}

/** In ms. A member that has stopped or is overloaded refuses at once. */
const READ_AGAIN = 100;

/** @internal */
export function livePortOf(gateway: Gateway, { endFor, ...own }: Options): LivePort {
  const after: LivePort['after'] = (milliseconds, action) => {
    const timer = setTimeout(action, milliseconds);
    return () => clearTimeout(timer);
  };
  return {
    read(query, done) {
      let isCancelled = false;
      const read = async (): Promise<void> => {
        const reply = await gateway.ask({ type: 'Query', mode: 'linearizable', query });
        if (isCancelled) return;
        const outcome = reply.type === 'Ok' ? reply : reply.type === 'Refused' && endFor(reply);
        if (outcome) done(outcome);
        else after(READ_AGAIN, () => void (isCancelled || read()));
      };
      void read();
      return () => {
        isCancelled = true;
      };
    },
    watch: (query, onEvent, onEnd) => gateway.watch(query, onEvent, () => onEnd(null))!,
    after,
    ...own,
  };
}
