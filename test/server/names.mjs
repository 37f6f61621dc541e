/**
 * Loaded into a process (node --import) whose names are to lead where the file TEST_HOSTS says at
 * that moment, as a name service would.
 */
import dns from 'node:dns';
import { readFileSync } from 'node:fs';

const { lookup } = dns;
dns.lookup = (name, options, done) => {
  const address = JSON.parse(readFileSync(process.env.TEST_HOSTS, 'utf8'))[name];
  if (address === undefined) lookup(name, options, done);
  else if (options.all) setImmediate(done, null, [{ address, family: 4 }]);
  else setImmediate(done, null, address, 4);
};
