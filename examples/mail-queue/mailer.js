/** Stands for a mail provider. It takes a while, and sends one mail for each idempotency key. */
import { createServer } from 'node:http';
import { expose } from 'seedraft/programs';

const keys = new Set();
const recipients = [];

createServer(({ url, headers }, response) => {
  const key = headers['idempotency-key'];
  if (!keys.has(key)) {
    keys.add(key);
    recipients.push(url.slice('/mails/'.length));
    expose('recipients', recipients);
  }
  setTimeout(() => response.end(), 500);
}).listen(80);
