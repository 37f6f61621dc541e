/** Charges orders, and shows what was charged. */
import express from 'express';

const charges = new Map();
const bank = express();

bank.post('/charges/:order', (request, response) => {
  const { order } = request.params;
  charges.set(order, [...(charges.get(order) ?? []), 4200]);
  response.status(201).end();
});

bank.get('/charges/:order', (request, response) => {
  response.json(charges.get(request.params.order) ?? []);
});

bank.listen(80);
