/** Takes orders, and has the bank charge them. */
import express from 'express';

const shop = express();

async function charge(order, attempts = 3) {
  try {
    const signal = AbortSignal.timeout(1000);
    await fetch(`${process.env.BANK}/charges/${order}`, { method: 'POST', signal });
  } catch (error) {
    if (attempts === 1) throw error;
    await charge(order, attempts - 1);
  }
}

shop.post('/orders/:order', async (request, response) => {
  await charge(request.params.order);
  response.status(201).end();
});

shop.listen(80);
