// Two bugs. The primary crashes when a heartbeat fails, which any partition causes first. And the
// standby takes over behind a partition, although the primary comes back as a leader.
import { createServer } from 'node:http';
import { expose } from 'seedraft/programs';

let leads = process.argv[2] === 'primary';
let silence = 0;

function giveUp() {
  throw new RangeError('the standby is gone');
}

setInterval(() => {
  if (process.argv[2] === 'standby') leads ||= ++silence > 3;
  else fetch('http://b', { signal: AbortSignal.timeout(900) }).catch(giveUp);
  const fields = { name: 'member', hostname: 'a-host-with-a-long-name', pid: 1, level: 30 };
  console.log(JSON.stringify({ ...fields, time: new Date(), msg: `leads is ${leads}` }));
  expose('leads', leads);
}, 1000);

createServer((_, response) => {
  silence = 0;
  response.end();
}).listen(80);
