// This is a shop with carts, card payments and refunds. With the bug, cancelling an order puts all
// of its units back into stock, including those that a refund has already put back.
// The report is https://github.com/PrestaShop/PrestaShop/issues/35460.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Product = { cents: number; stock: number; received: number };
type Line = { sku: string; quantity: number; refunded: number; restocked: number };
type Order = { customer: string; status: 'paying' | 'paid' | 'sent' | 'cancelled'; lines: Line[] };

const id = z.int().positive();
const sku = z.string().min(1).max(32);
const customer = z.email().max(254);
const quantity = z.int().min(1).max(1000);
const charge = z.object({ orderId: id, cents: z.int().positive() });

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'shop',
    state: () => ({
      products: table<string, Product>(),
      carts: table<[customer: string, sku: string], number>(),
      orders: table<number, Order>().index('customer', (order) => order.customer),
      lastOrder: 0,
    }),
    commands: {
      addProduct: {
        input: z.object({ sku, cents: z.int().min(1).max(1_000_000), stock: quantity }),
        run({ products }, { sku, cents, stock }) {
          if (products.has(sku)) return reject('EXISTS');
          products.set(sku, { cents, stock, received: stock });
        },
      },
      putInCart: {
        input: z.object({ customer, sku, quantity }),
        run({ products, carts }, { customer, sku, quantity }) {
          if (!products.has(sku)) return reject('NO_PRODUCT');
          carts.set([customer, sku], quantity);
        },
      },
      checkOut: {
        input: z.object({ customer }),
        run(state, { customer }, { emit }) {
          const lines: Line[] = [];
          let cents = 0;
          for (const [[, sku], quantity] of state.carts.entries({ prefix: [customer] })) {
            const product = state.products.get(sku)!;
            if (product.stock < quantity) return reject('OUT_OF_STOCK', { sku });
            product.stock -= quantity;
            cents += product.cents * quantity;
            lines.push({ sku, quantity, refunded: 0, restocked: 0 });
            state.carts.delete([customer, sku]);
          }
          if (lines.length === 0) return reject('EMPTY_CART');
          const orderId = ++state.lastOrder;
          state.orders.set(orderId, { customer, status: 'paying', lines });
          emit.charge({ orderId, cents });
          return { orderId };
        },
      },
      charged: {
        internal: true,
        input: z.object({ input: charge, result: z.enum(['paid', 'declined']) }),
        run({ orders, products }, { input, result }) {
          const order = orders.get(input.orderId);
          if (order?.status !== 'paying') return reject('NOT_PAYING');
          order.status = result === 'paid' ? 'paid' : 'cancelled';
          if (result === 'paid') return;
          for (const line of order.lines) products.get(line.sku)!.stock += line.quantity;
        },
      },
      ship: {
        input: z.object({ orderId: id }),
        run({ orders }, { orderId }) {
          const order = orders.get(orderId);
          if (order?.status !== 'paid') return reject('NOT_OPEN');
          order.status = 'sent';
        },
      },
      refund: {
        input: z.object({ orderId: id, sku, quantity, restock: z.boolean() }),
        run({ orders, products }, { orderId, sku, quantity, restock }) {
          const order = orders.get(orderId);
          if (order?.status !== 'paid' && order?.status !== 'sent') return reject('NOT_PAID');
          const line = order.lines.find((line) => line.sku === sku);
          if (!line || line.refunded + quantity > line.quantity) return reject('NOT_ORDERED');
          line.refunded += quantity;
          if (!restock) return;
          line.restocked += quantity;
          products.get(sku)!.stock += quantity;
        },
      },
      cancel: {
        input: z.object({ orderId: id }),
        run({ orders, products }, { orderId }) {
          const order = orders.get(orderId);
          if (order?.status !== 'paid') return reject('NOT_OPEN');
          order.status = 'cancelled';
          for (const { sku, quantity, restocked } of order.lines) {
            products.get(sku)!.stock += hasBug ? quantity : quantity - restocked;
          }
        },
      },
    },
    queries: {
      catalogue: ({ products }) => [...products.entries({ limit: 100 })],
      ordersOf: { input: customer, run: ({ orders }, email) => orders.by.customer.getAll(email) },
    },
    effects: {
      charge: {
        input: charge,
        async run(input, { key }) {
          console.log('charge', key, input);
          return 'paid' as const;
        },
        onResult: 'charged',
      },
    },
    invariants: {
      'stock is between zero and what was received': ({ products }) =>
        [...products.values()].every(({ stock, received }) => stock >= 0 && stock <= received),
      'no more is refunded than was ordered': ({ orders }) =>
        [...orders.values()].every(({ lines }) => lines.every((l) => l.refunded <= l.quantity)),
    },
  });
