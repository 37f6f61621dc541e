import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { createClient } from 'redis';

const { REDIS_URL = 'redis://db', PORT = 80, HOST } = process.env;
const store = new RedisStore({ client: await createClient({ url: REDIS_URL }).connect() });
const app = express();

app.use(session({ store, secret: 'test', resave: false, saveUninitialized: false }));
app.post('/login/:name', (request, response) => {
  request.session.regenerate(() => {
    Object.assign(request.session, { user: request.params.name, cart: [] });
    response.end();
  });
});
app.use((request, response, next) => (request.session.user ? next() : response.sendStatus(401)));
app.get('/cart', (request, response) => response.json(request.session.cart));
app.post('/cart/:item', (request, response) => {
  request.session.cart.push(request.params.item);
  response.end();
});
app.post('/logout', (request, response) => request.session.destroy(() => response.end()));
app.listen(PORT, HOST);
