import { jwtVerify } from 'jose';
import { defineMachine, reject, table } from 'seedraft/server';
import { z } from 'zod';

interface Booking {
  guest: string;
  status: 'held' | 'paying' | 'sold';
  /** Null once the payment has begun: it may succeed however late, so the seat must wait for it. */
  heldUntil: number | null;
}

const HOLD = 15_000;
const seat = z.int().min(1).max(24);
const payment = z.object({ seat, guest: z.string() });

export default defineMachine({
  name: 'box-office',
  state: () => ({ seats: table<number, Booking>().index('end', ({ heldUntil }) => heldUntil) }),
  caller: {
    schema: z.object({ id: z.string().min(1).max(40) }),
    async fromToken(token) {
      const secret = new TextEncoder().encode(process.env.JWT_SECRET);
      if (secret.length === 0) return reject('TRY_AGAIN', new Error('Set JWT_SECRET'));
      return { id: (await jwtVerify(token, secret, { algorithms: ['HS256'] })).payload.sub };
    },
  },
  commands: {
    hold: {
      input: seat,
      run({ seats }, seat, { caller, time }) {
        if (caller === undefined) return reject('NO_GUEST');
        if (seats.has(seat)) return reject('TAKEN');
        return void seats.set(seat, { guest: caller.id, status: 'held', heldUntil: time + HOLD });
      },
    },
    pay: {
      input: seat,
      run({ seats }, seat, { caller, emit }) {
        const booking = seats.get(seat);
        if (booking?.status !== 'held' || booking.guest !== caller?.id) return reject('NOT_HELD');
        booking.status = 'paying';
        booking.heldUntil = null;
        return emit.charge({ seat, guest: booking.guest });
      },
    },
    charged: {
      internal: true,
      input: z.object({ input: payment, result: z.enum(['paid', 'declined']) }),
      run({ seats }, { input: { seat, guest }, result }) {
        const booking = seats.get(seat);
        if (booking?.status !== 'paying' || booking.guest !== guest) {
          throw new Error('a guest was charged for a seat that did not wait for it');
        }
        if (result === 'paid') booking.status = 'sold';
        else seats.delete(seat);
      },
    },
  },
  effects: {
    charge: {
      input: payment,
      async run(payment, { key, signal }) {
        const request = { method: 'POST', body: JSON.stringify(payment), signal };
        const { ok, status } = await fetch(process.env.PROVIDER!, {
          ...request,
          headers: { 'Idempotency-Key': key },
        });
        if (!ok && status !== 402) throw new Error(`the provider answered ${status}`);
        return ok ? 'paid' : 'declined';
      },
      onResult: 'charged',
    },
  },
  timers: {
    release: {
      table: 'seats',
      index: 'end',
      run: ({ seats }, { key }) => void seats.delete(key),
    },
  },
  queries: {
    plan: {
      access: 'public',
      run: ({ seats }, _, { caller }) =>
        new Map(
          [...seats].map(
            ([seat, { guest, status }]) => [seat, guest === caller?.id ? status : 'taken'] as const,
          ),
        ),
    },
  },
});
