/**
 * Proves the Redis protocol: exact replies, pipelines, transactions, RESP versions and invalid
 * input. Uses real sockets and three real members.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { put } from '../../packages/kv/src/index.ts';
import { ApiCluster } from '../tools/members.ts';
import { type Argument, bulk, encoded, RedisPeer } from './redis-peer.ts';

let cluster: ApiCluster;
let peer: RedisPeer;

beforeAll(async () => {
  cluster = await ApiCluster.start('redis', 3, { limits: { maxRequestBytes: 256 * 1024 } });
  peer = await RedisPeer.connect(await cluster.follower());
});
afterAll(async () => {
  peer.end();
  await cluster.stop();
});

const NIL = '$-1\r\n';
const OK = '+OK\r\n';
const WRONGTYPE = '-WRONGTYPE Operation against a key holding the wrong kind of value\r\n';

/** Sends each command to a follower in turn, and checks its reply. */
async function expectAll(lines: readonly (readonly [readonly Argument[], string | RegExp])[]) {
  for (const [command, reply] of lines) {
    const answered = await peer.ask(...command);
    if (typeof reply === 'string') expect([command, answered]).toEqual([command, reply]);
    else expect(answered).toMatch(reply);
  }
}

test('a follower gives the golden replies for plain values', async () => {
  await expectAll([
    [['PING'], '+PONG\r\n'],
    [['PING', 'hello'], bulk('hello')],
    [['GET', 'colour'], NIL],
    [['SET', 'colour', 'blue'], OK],
    [['get', 'colour'], bulk('blue')],
    [['SET', 'colour', 'red', 'NX'], NIL],
    [['SET', 'colour', 'red', 'XX', 'GET'], bulk('blue')],
    [['GETSET', 'colour', 'green'], bulk('red')],
    [['STRLEN', 'colour'], ':5\r\n'],
    [['APPEND', 'colour', 'ish'], ':8\r\n'],
    [['GETDEL', 'colour'], bulk('greenish')],
    [['EXISTS', 'colour'], ':0\r\n'],
    [['MSET', 'a', '1', 'b', '2'], OK],
    [['MGET', 'a', 'nothing', 'b'], `*3\r\n${bulk('1')}${NIL}${bulk('2')}`],
    [['INCR', 'a'], ':2\r\n'],
    [['DECRBY', 'a', '5'], ':-3\r\n'],
    [['INCRBY', 'new', '9223372036854775807'], ':9223372036854775807\r\n'],
    [['INCR', 'new'], '-ERR increment or decrement would overflow\r\n'],
    [['DEL', 'a', 'b', 'b', 'new', 'nothing'], ':3\r\n'],
    [['TYPE', 'a'], '+none\r\n'],
  ]);
});

test('EXPIRE with a condition and a time in the past deletes the key at once', async () => {
  const script = `
    local outcomes = ''
    for _, expiry in ipairs({{}, {'EX', 100}}) do
      for _, condition in ipairs({{'NX'}, {'XX'}, {'GT'}, {'LT'}, {'XX', 'LT'}}) do
        redis.call('SET', KEYS[1], 'v', unpack(expiry))
        local changed = redis.call('EXPIRE', KEYS[1], -1, unpack(condition))
        outcomes = outcomes .. changed .. redis.call('EXISTS', KEYS[1]) .. ' '
      end
    end
    return {ok = outcomes}`;
  await expectAll([[['EVAL', script, '1', 'past'], '+10 01 01 10 01 01 10 01 10 10 \r\n']]);
});

test('PTTL counts down between entries, and logs none', async () => {
  await expectAll([[['SET', 'counted', 'v', 'EX', '100'], OK]]);
  const leader = await cluster.nodes.leader();
  const { lastIndex } = leader.status();
  const seen = new Set<string>();
  await cluster.nodes.until('it has counted down', async () => {
    for (let n = 0; n < 20; n += 1) seen.add(await peer.ask('PTTL', 'counted'));
    return seen.size >= 20;
  });
  // The leader logs the time once a second.
  expect(leader.status().lastIndex - lastIndex).toBeLessThan(seen.size / 2);
  await expectAll([[['DEL', 'counted'], ':1\r\n']]);
});

test('TTLs count down without writes, and keys expire', async () => {
  await expectAll([
    [['SET', 'short', 'v', 'EX', '100'], OK],
    [['TTL', 'short'], /^:(9\d|100)\r\n$/],
    [['PTTL', 'short'], /^:(9\d{4}|100000)\r\n$/],
    [['PERSIST', 'short'], ':1\r\n'],
    [['PERSIST', 'short'], ':0\r\n'],
    [['TTL', 'short'], ':-1\r\n'],
    [['PEXPIRE', 'short', '60', 'GT'], ':0\r\n'],
    [['PEXPIRE', 'short', '60'], ':1\r\n'],
  ]);
  await cluster.nodes.until(
    'it went',
    async () => (await peer.ask('EXISTS', 'short')) === ':0\r\n',
  );
  await expectAll([
    [['TTL', 'short'], ':-2\r\n'],
    [['SET', 'k', 'v', 'PX', '0'], "-ERR invalid expire time in 'set' command\r\n"],
    [
      ['PEXPIRE', 'k', '9007199254740991'],
      "-ERR invalid expire time in 'pexpire' command: the longest is 4503599627370496 ms\r\n",
    ],
    [
      ['EVAL', "#!lua flags=allow-oom,no-writes\nreturn redis.pcall('set', 'short', 1)", '0'],
      '-ERR Write commands are not allowed from read-only scripts.\r\n',
    ],
    [['EVAL', '#!lua', '0'], '-ERR Invalid script shebang\r\n'],
    [['EVAL', '#!js\nreturn 1', '0'], '-ERR Unexpected engine in script shebang: #!js\r\n'],
    [['EVAL', '#!lua x\nreturn 1', '0'], '-ERR Unknown lua shebang option: x\r\n'],
    [
      ['SCRIPT', 'LOAD', '#!lua flags=no-write\n'],
      '-ERR Unexpected flag in script shebang: no-write\r\n',
    ],
    [['EVAL', '#!lua flags= \r\nreturn 1', '0'], ':1\r\n'],
    [['COMMAND', 'INFO', 'eval'], /^(?!.*readonly).*eval/s],
    [['COMMAND', 'INFO', 'eval_ro', 'get'], /readonly.*readonly/s],
    [['EXPIRE', 'nothing', '5'], ':0\r\n'],
    [['SET', 'k', 'v'], OK],
    [['EXPIRE', 'k', '100', 'XX', 'LT'], ':0\r\n'],
    [['GETEX', 'k', 'EX', '100'], bulk('v')],
    [['EXPIRE', 'k', '200', 'XX', 'LT'], ':0\r\n'],
    [['EXPIRE', 'k', '50', 'XX', 'LT'], ':1\r\n'],
    [['TTL', 'k'], /^:(50|4\d)\r\n$/],
    [['GETEX', 'k', 'PERSIST'], bulk('v')],
    [['TTL', 'k'], ':-1\r\n'],
    [['GETEX', 'nothing', 'EX', '100'], NIL],
    [['SET', 'k', 'v'], OK],
    [['EXPIRE', 'k', '-1'], ':1\r\n'],
    [['EXISTS', 'k'], ':0\r\n'],
  ]);
});

test('errors have the texts that Redis clients expect', async () => {
  await peer.ask('SET', 'text', 'abc');
  await expectAll([
    [
      ['FLY', 'to', 'Rome'],
      "-ERR unknown command 'FLY', with args beginning with: 'to' 'Rome' \r\n",
    ],
    [['GET'], "-ERR wrong number of arguments for 'get' command\r\n"],
    [['SET', 'k', 'v', 'EX', '1', 'PX', '1'], '-ERR syntax error\r\n'],
    [['INCR', 'text'], '-ERR value is not an integer or out of range\r\n'],
    [['EXEC'], '-ERR EXEC without MULTI\r\n'],
    [['SELECT', '16'], '-ERR DB index is out of range\r\n'],
    [['PFADD', 'text', 'x'], '-WRONGTYPE Key is not a valid HyperLogLog string value.\r\n'],
    [['GET', 'x'.repeat(5000)], '-ERR a key has at most 4096 characters\r\n'],
    [['CLIENT', 'FLY'], "-ERR unknown subcommand 'FLY'. Try CLIENT HELP.\r\n"],
  ]);
});

test('HyperLogLog and Bloom commands work, and commands of other types refuse their keys', async () => {
  await expectAll([
    [['PFADD', 'h', 'a', 'b', 'c'], ':1\r\n'],
    [['PFADD', 'h', 'a'], ':0\r\n'],
    [['PFCOUNT', 'h', 'nothing'], ':3\r\n'],
    [['PFMERGE', 'h2', 'h'], OK],
    [['PFCOUNT', 'h2'], ':3\r\n'],
    [['GETDEL', 'h'], WRONGTYPE],
    [['GET', 'h'], WRONGTYPE],
    [['TYPE', 'h'], '+hyperloglog\r\n'],
    [['BF.RESERVE', 'f', '0.01', '100', 'NONSCALING'], OK],
    [['BF.RESERVE', 'f', '0.01', '100'], '-ERR item exists\r\n'],
    [['BF.ADD', 'f', 'x'], ':1\r\n'],
    [['BF.ADD', 'f', 'x'], ':0\r\n'],
    [['BF.MEXISTS', 'f', 'x', 'y'], '*2\r\n:1\r\n:0\r\n'],
    [['BF.INFO', 'f', 'ITEMS'], '*1\r\n:1\r\n'],
    [['BF.INFO', 'nothing'], '-ERR not found\r\n'],
    [['SET', 'h', 'plain'], OK],
    [['DEL', 'h', 'h2', 'f'], ':3\r\n'],
  ]);
});

test('databases are namespaces; database 0 is the one that other protocols use', async () => {
  const member = await cluster.leader();
  await member.gateway.ask({ type: 'Command', command: put('default', 'from', { json: [1] }) });
  await expectAll([
    [['GET', 'from'], bulk('{"json":[1]}')],
    [['SELECT', '3'], OK],
    [['GET', 'from'], NIL],
    [['SET', 'only', 'three'], OK],
    [['DBSIZE'], ':1\r\n'],
    [['KEYS', 'o[m-o]l*'], `*1\r\n${bulk('only')}`],
    [['INFO', 'keyspace'], /db3:keys=1,/],
    [['FLUSHDB'], OK],
    [['DBSIZE'], ':0\r\n'],
    [['SELECT', '0'], OK],
    [['EXISTS', 'from'], ':1\r\n'],
  ]);
});

test('SCAN filters by type, and handles the cursors that other clients send', async () => {
  await peer.pipeline([
    ['SELECT', '7'],
    ['SET', 'text', 'v'],
    ['PFADD', 'sketch', 'a'],
  ]);
  await expectAll([
    [['SCAN', '0', 'COUNT', '100', 'TYPE', 'string'], `*2\r\n${bulk('0')}*1\r\n${bulk('text')}`],
    [['SCAN', '0', 'TYPE', 'HyperLogLog'], `*2\r\n${bulk('0')}*1\r\n${bulk('sketch')}`],
    [['SCAN', '0', 'TYPE', 'list'], `*2\r\n${bulk('0')}*0\r\n`],
    [['SCAN', '-1'], `*2\r\n${bulk('0')}*0\r\n`],
    [['SCAN', 'x'], '-ERR invalid cursor\r\n'],
    [['FLUSHDB'], OK],
    [['SELECT', '0'], OK],
  ]);
});

test('a scan gives every key once; keys and values are any bytes', async () => {
  await peer.ask('SELECT', '4');
  const odd = [Buffer.from([0xff, 0, 0x0d, 0x0a]), Buffer.from([0xc3]), Buffer.from('é😀')];
  for (const key of odd) expect(await peer.ask('SET', key, key)).toBe(OK);
  await peer.pipeline(Array.from({ length: 100 }, (_, n) => ['SET', `k${n}`, n]));
  const found: string[] = [];
  let cursor = '0';
  do {
    const reply = await peer.ask('SCAN', cursor, 'COUNT', '7');
    const [, next, rest] = /^\*2\r\n\$\d+\r\n(\d+)\r\n\*\d+\r\n(.*)$/s.exec(reply)!;
    cursor = next!;
    found.push(...rest!.split(/\$\d+\r\n/).filter((one) => one !== ''));
  } while (cursor !== '0');
  const expected = odd.map((key) => `${key.toString('latin1')}\r\n`);
  for (let n = 0; n < 100; n += 1) expected.push(`k${n}\r\n`);
  expect(found.sort()).toEqual(expected.sort());
  for (const key of odd) {
    expect(await peer.ask('GET', key)).toBe(`$${key.length}\r\n${key.toString('latin1')}\r\n`);
  }
  await peer.ask('SELECT', '0');
});

test('any pipeline is answered in order, and is one entry from its first write to its last', async () => {
  const before = (await cluster.leader()).node.status().lastIndex;
  const commands: Argument[][] = [];
  for (let n = 0; n < 100; n += 1) commands.push(['GET', 'n'], ['INCR', 'n'], ['PING', n], ['FLY']);
  const replies = await peer.pipeline(commands);
  for (let n = 0; n < 100; n += 1) {
    expect(replies.slice(4 * n, 4 * n + 3)).toEqual([
      n === 0 ? NIL : bulk(String(n)),
      `:${n + 1}\r\n`,
      bulk(String(n)),
    ]);
  }
  expect((await cluster.leader()).node.status().lastIndex - before).toBeLessThan(20);
  await peer.ask('DEL', 'n');
});

test('a transaction is one atomic entry, and aborts if a watched key has changed', async () => {
  const other = await RedisPeer.connect(await cluster.leader());
  await peer.ask('SET', 'text', 'abc');
  const [, ...queued] = await peer.pipeline([
    ['MULTI'],
    ['SET', 't', '1'],
    ['INCR', 'text'],
    ['INCR', 't'],
    ['GET', 't'],
    ['EXEC'],
  ]);
  expect(queued).toEqual([
    ...new Array(4).fill('+QUEUED\r\n'),
    `*4\r\n${OK}-ERR value is not an integer or out of range\r\n:2\r\n${bulk('2')}`,
  ]);
  await expectAll([
    [['WATCH', 't', 'absent'], OK],
    [['MULTI'], OK],
    [['SET', 't', 'mine'], '+QUEUED\r\n'],
  ]);
  expect(await other.ask('SET', 'absent', 'no more')).toBe(OK);
  await expectAll([
    [['EXEC'], '*-1\r\n'],
    [['GET', 't'], bulk('2')],
    [['WATCH', 't'], OK],
    [['MULTI'], OK],
    [['SET', 't', 'mine'], '+QUEUED\r\n'],
    [['EXEC'], `*1\r\n${OK}`],
    [['MULTI'], OK],
    [['FLY'], /^-ERR unknown command/],
    [['EXEC'], '-EXECABORT Transaction discarded because of previous errors.\r\n'],
    [['MULTI'], OK],
    [['SET', 't', 'never'], '+QUEUED\r\n'],
    [['DISCARD'], OK],
    [['GET', 't'], bulk('mine')],
  ]);
  // WATCH and its transaction in one write: the watch is set before the rest is processed.
  const together = await peer.pipeline([
    ['WATCH', 't'],
    ['MULTI'],
    ['SELECT', '5'],
    ['SET', 't', 'five'],
    ['SELECT', '0'],
    ['EXEC'],
    ['GET', 't'],
  ]);
  expect(together.slice(-2)).toEqual([`*3\r\n${OK}${OK}${OK}`, bulk('mine')]);
  // An aborted transaction does not undo the commands that follow it.
  await peer.pipeline([['MULTI'], ['SET', 't', 'zero'], ['EXEC'], ['SELECT', '5']]);
  expect(await peer.ask('GET', 't')).toBe(bulk('five'));
  await peer.pipeline([
    ['SELECT', '0'],
    ['SET', 't', 'mine'],
  ]);
  // A command that is not executed changes no setting.
  const [, , , aborted, where] = await (async () => {
    await peer.ask('WATCH', 't');
    await other.ask('SET', 't', 'theirs');
    return peer.pipeline([['MULTI'], ['SELECT', '5'], ['GET', 't'], ['EXEC'], ['GET', 't']]);
  })();
  expect([aborted, where]).toEqual(['*-1\r\n', bulk('theirs')]);
  other.end();
});

test('WATCH notices an absent key that came and went, and no other key that did', async () => {
  const other = await RedisPeer.connect(await cluster.leader());
  const execAfterVisitOf = async (key: string): Promise<string | undefined> => {
    await peer.pipeline([
      ['SET', 'gate', '1'],
      ['DEL', 'gate'],
      ['WATCH', 'gate'],
    ]);
    await other.pipeline([
      ['SET', key, '1'],
      ['DEL', key],
    ]);
    return (await peer.pipeline([['MULTI'], ['SET', 'passed', key], ['EXEC']])).at(-1);
  };
  expect(await execAfterVisitOf('elsewhere')).toBe(`*1\r\n${OK}`);
  expect(await execAfterVisitOf('gate')).toBe('*-1\r\n');
  other.end();
});

test('two clients that increment under WATCH never lose an update', async () => {
  await peer.ask('SET', 'count', '0');
  const count = async (): Promise<number> => {
    const own = await RedisPeer.connect(await cluster.follower());
    let tries = 0;
    for (let n = 0; n < 10;) {
      await own.ask('WATCH', 'count');
      const seen = Number(/\r\n(\d+)/.exec(await own.ask('GET', 'count'))![1]);
      const replies = await own.pipeline([['MULTI'], ['SET', 'count', seen + 1], ['EXEC']]);
      tries += 1;
      if (replies[2] !== '*-1\r\n') n += 1;
    }
    own.end();
    return tries;
  };
  await Promise.all([count(), count(), count()]);
  expect(await peer.ask('GET', 'count')).toBe(bulk('30'));
});

test('HELLO 3 switches to RESP3, starting with its own reply', async () => {
  const modern = await RedisPeer.connect(await cluster.leader());
  expect(await modern.ask('HELLO', '4')).toBe('-NOPROTO unsupported protocol version\r\n');
  expect(await modern.ask('HELLO', '3', 'SETNAME', 'me')).toMatch(/^%7\r\n\$6\r\nserver\r\n/);
  expect(await modern.ask('CLIENT', 'GETNAME')).toBe(bulk('me'));
  expect(await modern.ask('GET', 'nothing')).toBe('_\r\n');
  expect(await modern.ask('BF.EXISTS', 'nothing', 'x')).toBe('#f\r\n');
  expect(await modern.ask('INFO', 'server')).toMatch(/^=\d+\r\ntxt:# Server\r\nredis_version:/);
  expect(await modern.ask('CONFIG', 'GET', 'save')).toBe(`%1\r\n${bulk('save')}${bulk('')}`);
  expect(await modern.ask('RESET')).toBe('+RESET\r\n');
  expect(await modern.ask('GET', 'nothing')).toBe(NIL);
  expect(await modern.ask('QUIT')).toBe(OK);
  expect(await modern.reply()).toBe('closed');
});

const begins = (text: string) => Buffer.from(text);
test.each([
  ['too many arguments', begins('*2000000\r\n'), 'invalid multibulk length'],
  ['a count that is none', begins('*x\r\n'), 'invalid multibulk length'],
  ['a count without end', begins(`*${'1'.repeat(40)}`), 'too big mbulk count string'],
  ['no bulk string', begins('*1\r\n:5\r\n'), "expected '$', got ':'"],
  ['a bulk string that is too long', begins('*1\r\n$999999999\r\n'), 'invalid bulk length'],
  ['a negative length', begins('*1\r\n$-1\r\n'), 'invalid bulk length'],
  ['more behind a bulk string', begins('*1\r\n$4\r\nPINGPONG\r\n'), 'expected CRLF'],
  ['a line without end', begins('x'.repeat(70_000)), 'too big inline request'],
  ['a quote that nobody closes', begins('SET k "v\r\n'), 'unbalanced quotes in request'],
])('%s gets a protocol error, and the connection closes', async (_, bytes, message) => {
  const stranger = await RedisPeer.connect(await cluster.leader());
  stranger.socket.write(encoded(['PING']));
  stranger.socket.write(bytes);
  expect(await stranger.reply()).toBe('+PONG\r\n');
  expect(await stranger.reply()).toContain(`-ERR Protocol error: ${message}`);
  expect(await stranger.reply()).toBe('closed');
});

test('after a protocol error, a client that keeps sending is disconnected', async () => {
  const { port } = await cluster.follower();
  const socket = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
  socket.on('error', () => {}).write('*1\r\n:x\r\n');
  expect(`${(await once(socket, 'data'))[0]}`).toMatch(/^-ERR Protocol error/);
  const sending = setInterval(() => socket.write('x'), 20);
  await new Promise((resolve) => socket.once('close', resolve));
  clearInterval(sending);
});

test('an oversized request is refused once received, and the connection stays open', async () => {
  const large = ['MSET', ...new Array(9).fill('x'.repeat(40_000))];
  const replies = await peer.pipeline([
    ['SET', 'before', '1'],
    large,
    ['SET', 'large', 'x'.repeat(600_000)],
    ['GET', 'before'],
    ['MULTI'],
    ['SET', 'large', 'x'.repeat(600_000)],
    ['EXEC'],
  ]);
  const refused = /^-ERR a request has at most 262144 bytes.* nothing was executed/;
  expect(replies[1]).toMatch(refused);
  expect(replies[2]).toMatch(refused);
  expect(replies[3]).toBe(bulk('1'));
  expect(replies[5]).toMatch(refused);
  expect(replies[6]).toMatch(/^-EXECABORT /);
});

test('multi-key commands take as many keys as fit in a request; KEYS has no separate limit', async () => {
  await peer.ask('SELECT', '6');
  const names = Array.from({ length: 10_500 }, (_, n) => `k${n}`);
  for (let at = 0; at < names.length; at += 3000) {
    await peer.ask('MSET', ...names.slice(at, at + 3000).flatMap((name) => [name, 1]));
  }
  expect(await peer.ask('KEYS', 'k*')).toMatch(/^\*10500\r\n/);
  expect(await peer.ask('EXISTS', ...names, ...names)).toBe(':21000\r\n');
  expect(await peer.ask('MGET', ...names)).toMatch(/^\*10500\r\n\$1\r\n1\r\n/);
  expect(await peer.ask('DEL', ...names, 'k1')).toBe(':10500\r\n');
  await peer.ask('SELECT', '0');
});

test('inline commands are served, and a half-closed connection still gets its replies', async () => {
  const { host, port } = await cluster.leader();
  const socket = connect(port, host);
  socket.end('\r\nSET typed "by \\x68and"\nGET typed\r\n');
  let whole = '';
  socket.on('data', (part) => {
    whole += part;
  });
  await once(socket, 'close');
  expect(whole).toBe(`${OK}${bulk('by hand')}`);
});

test('a client that does not read is limited, then disconnected and its work dropped, while others are served', async () => {
  const slow = await ApiCluster.start('redis', 1, { limits: { stall: 300 } });
  const member = await slow.leader();
  const greedy = await RedisPeer.connect(member);
  await greedy.ask('SET', 'large', 'x'.repeat(500_000));
  greedy.socket.pause();
  const gone = once(greedy.socket, 'close');
  const asked = vi.spyOn(member.gateway, 'ask');
  greedy.socket.write(Buffer.concat(new Array(500).fill(encoded(['GET', 'large']))));
  const calm = await RedisPeer.connect(member);
  expect(await calm.ask('GET', 'nothing')).toBe(NIL);
  await slow.nodes.until('it is cut off', async () =>
    (await calm.ask('INFO', 'clients')).includes('connected_clients:1'),
  );
  // These interleave with any remaining work for the closed client, so its 500 reads would be done
  // by then.
  for (let n = 0; n < 50; n += 1) expect(await calm.ask('GET', 'nothing')).toBe(NIL);
  const large = asked.mock.calls.filter(([request]) => JSON.stringify(request).includes('large'));
  expect(large.length).toBeLessThan(250);
  greedy.socket.resume();
  await gone;
  calm.end();
  await slow.stop();
});

test('with tokens, nothing is allowed before AUTH, and only what the role permits after it', async () => {
  const roles: Record<string, 'read' | 'write'> = { reader: 'read', writer: 'write' };
  const closed = await ApiCluster.start('redis', 1, { access: (token) => roles[token] ?? 'none' });
  const one = await RedisPeer.connect(await closed.leader());
  expect(await one.ask('GET', 'k')).toBe('-NOAUTH Authentication required.\r\n');
  expect(await one.ask('HELLO', '3')).toMatch(/^-NOAUTH /);
  expect(await one.ask('AUTH', 'wrong')).toMatch(/^-WRONGPASS /);
  expect(await one.ask('AUTH', 'default', 'reader')).toBe(OK);
  expect(await one.ask('GET', 'k')).toBe(NIL);
  expect(await one.ask('SET', 'k', 'v')).toBe(
    "-NOPERM this user has no permissions to run the 'set' command\r\n",
  );
  expect(await one.ask('HELLO', '2', 'AUTH', 'default', 'writer')).toMatch(/^\*14\r\n/);
  expect(await one.ask('SET', 'k', 'v')).toBe(OK);
  one.end();
  await closed.stop();
  const open = await ApiCluster.start('redis', 1, {
    access: (token) => (token === '' ? 'admin' : 'none'),
  });
  const other = await RedisPeer.connect(await open.leader());
  expect(await other.ask('AUTH', 'needless')).toMatch(/^-ERR AUTH <password> called without any/);
  other.end();
  await open.stop();
});

test('an open connection loses the rights of a token that is downgraded or removed', async () => {
  const roles = { leaked: 'write', fresh: 'write' };
  const closed = await ApiCluster.start('redis', 1, { access: (token) => roles[token] ?? 'none' });
  const one = await RedisPeer.connect(await closed.leader());
  expect(await one.ask('AUTH', 'leaked')).toBe(OK);
  expect(await one.ask('MULTI')).toBe(OK);
  expect(await one.ask('SET', 'k', 'v')).toBe('+QUEUED\r\n');

  roles.leaked = 'read';
  expect(await one.ask('EXEC')).toMatch(/^-EXECABORT /);
  expect(await one.ask('SET', 'k', 'v')).toMatch(/^-NOPERM /);
  expect(await one.ask('GET', 'k')).toBe(NIL);

  delete roles.leaked;
  expect(await one.ask('GET', 'k')).toMatch(/^-NOAUTH /);
  expect(await one.ask('AUTH', 'fresh')).toBe(OK);
  expect(await one.ask('SET', 'k', 'v')).toBe(OK);
  expect(await one.ask('RESET')).toBe('+RESET\r\n');
  expect(await one.ask('GET', 'k')).toMatch(/^-NOAUTH /);
  one.end();
  await closed.stop();
});

test('the leader stops amid requests: each is answered, and nothing acknowledged is lost or done twice', async () => {
  const leader = await cluster.leader();
  const bystander = await RedisPeer.connect(await cluster.follower());
  await bystander.ask('SET', 'tally', '0');
  let acknowledged = 0;
  let unknown = 0;
  let isOver = false;
  const counting = (async () => {
    while (!isOver) {
      const reply = await bystander.ask('INCR', 'tally');
      if (reply.startsWith(':')) acknowledged += 1;
      else if (reply.startsWith('-UNKNOWN')) unknown += 1;
      else expect(reply).toMatch(/^-(CLUSTERDOWN|TRYAGAIN) /);
    }
  })();
  await cluster.nodes.until('some are counted', () => acknowledged > 20);
  const before = acknowledged;
  await leader.node.stop();
  await cluster.nodes.until('more are counted', () => acknowledged > before + 20);
  isOver = true;
  await counting;
  const tally = Number(/\r\n(\d+)/.exec(await bystander.ask('GET', 'tally'))![1]);
  expect(tally).toBeGreaterThanOrEqual(acknowledged);
  expect(tally).toBeLessThanOrEqual(acknowledged + unknown);
  bystander.end();
});

test('without a leader: prompt errors, stale reads on request, and a stop ends every connection', async () => {
  const last = await cluster.withoutLeader();
  const lonely = await RedisPeer.connect(last);
  const waits = cluster.countWaits(last);
  const replies = await lonely.pipeline([
    ['GET', 'typed'],
    ['SET', 'k', 'v'],
    ['WATCH', 'k'],
  ]);
  for (const reply of replies) expect(reply).toMatch(/^-CLUSTERDOWN no leader: /);
  expect(waits()).toBeLessThanOrEqual(2);
  expect(await lonely.ask('DBSIZE')).toMatch(/^-CLUSTERDOWN /);
  // The watch was not set, so its transaction must not run.
  const [, , executed] = await lonely.pipeline([['MULTI'], ['SET', 'k', 'v'], ['EXEC']]);
  expect(executed).toMatch(/^-EXECABORT /);
  // Commands that libraries send before they consider a connection ready.
  const waitsBefore = waits();
  const greeting = await lonely.pipeline([
    ['HELLO', '2'],
    ['CLIENT', 'SETINFO', 'LIB-NAME', 'x'],
    ['COMMAND', 'COUNT'],
    ['INFO'],
    ['ROLE'],
    ['SENTINEL', 'SENTINELS', 'any'],
    ['SELECT', '0'],
    ['PING'],
  ]);
  expect(waits()).toBe(waitsBefore);
  expect(greeting.filter((reply) => reply.startsWith('-'))).toEqual([]);
  const stale = await lonely.pipeline([['READONLY'], ['GET', 'typed'], ['READWRITE'], ['PING']]);
  expect(stale).toEqual([OK, bulk('by hand'), OK, '+PONG\r\n']);
  await last.api.stop();
  expect(await lonely.reply()).toBe('closed');
});
