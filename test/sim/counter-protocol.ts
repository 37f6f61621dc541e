/** A protocol for tests: an echo that counts on its disk, and the same with a bug. */
import {
  defineProtocol,
  NOTHING_TO_CHECK,
  type Protocol,
  type ProtocolEffects,
  type ProtocolInput,
  type ProtocolMember,
  type ProtocolPorts,
  violation,
} from '../../sim/src/index.ts';

export type Message =
  | { readonly type: 'Copy'; readonly count: number }
  | { readonly type: 'Copied'; readonly count: number };
export interface State {
  readonly count: number;
  readonly leads: boolean;
}
export type Effects = ProtocolEffects<Message> | undefined;

/** n1 counts, and answers when one other member has the count on its disk. */
export class Counter implements ProtocolMember<Message, State> {
  readonly ports: ProtocolPorts;
  readonly waiting = new Map<number, number>();
  count: number;

  constructor(ports: ProtocolPorts) {
    this.ports = ports;
    this.count = (ports.records.get('count') as number | undefined) ?? 0;
  }

  state(): State {
    return { count: this.count, leads: this.ports.name === 'n1' };
  }

  step(input: ProtocolInput<Message>): Effects {
    if (input.type === 'Request') return this.begin(input.request.id);
    if (input.type === 'Persisted')
      return this.persisted(input.tag as { count: number; copy: boolean });
    if (input.type !== 'Receive') return undefined;
    const { type, count } = input.message;
    if (type === 'Copied') return this.copied(count);
    this.count = Math.max(this.count, count);
    return { persist: { records: { count: this.count }, tag: { count, copy: true } } };
  }

  begin(request: number): Effects {
    if (this.ports.name !== 'n1') return { replies: [{ request, refused: 'not me', ask: 'n1' }] };
    this.count += 1;
    this.waiting.set(this.count, request);
    return { persist: { records: { count: this.count }, tag: { count: this.count, copy: false } } };
  }

  persisted({ count, copy }: { count: number; copy: boolean }): Effects {
    if (copy) return { send: [{ to: 'n1', message: { type: 'Copied', count } }] };
    const others = this.ports.members.filter((name) => name !== 'n1');
    return { send: others.map((to) => ({ to, message: { type: 'Copy', count } as const })) };
  }

  copied(count: number): Effects {
    const request = this.waiting.get(count);
    if (request === undefined) return undefined;
    this.waiting.delete(count);
    return { replies: [{ request, output: count }] };
  }
}

/** No two clients are given the same number. */
export const distinct = {
  name: 'distinct',
  definition: 'No number is given twice.',
  watch() {
    const given = new Set<unknown>();
    return {
      check(_view: unknown, event: { readonly type: string; readonly operation?: unknown }) {
        if (event.type !== 'complete') return NOTHING_TO_CHECK;
        const { outcome, output } = event.operation as { outcome: string; output: unknown };
        if (outcome !== 'ok') return NOTHING_TO_CHECK;
        if (given.has(output)) throw violation('distinct', `${String(output)} was given twice`);
        given.add(output);
        return true;
      },
    };
  },
};

export function echo(over: Partial<Protocol<Message, State>> = {}): Protocol {
  return defineProtocol<Message, State>({
    name: 'counter',
    members: [2, 4],
    messages: ['Copy', 'Copied'],
    member: (ports) => new Counter(ports),
    rules: [distinct],
    workload: () => ({ next: () => ({ f: 'count' }) }),
    leads: ({ leads }) => leads,
    recovers: 5_000,
    ...over,
  }) as Protocol;
}

/** Reports the count before it is durable, so a crash makes it repeat a number. */
export const hasty = (): Protocol =>
  echo({
    member: (ports) => {
      const counter = new Counter(ports);
      return {
        state: () => counter.state(),
        step(input) {
          if (input.type !== 'Request' || ports.name !== 'n1') return counter.step(input);
          const effects = counter.begin(input.request.id);
          counter.waiting.clear();
          return { ...effects, replies: [{ request: input.request.id, output: counter.count }] };
        },
      };
    },
  });
