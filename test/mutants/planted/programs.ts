/**
 * Bugs in the code between sockets, files and clients, each of which was once real. A test of a
 * running program catches each, and `seedraft fuzz members` finds most.
 */
import type { ProgramMutant } from '../mutant.ts';
import { APPLICATIONS } from './applications.ts';
import { ARCHIVE } from './archive.ts';
import { GREEDY_CLIENTS } from './greedy-clients.ts';
import { HANDLERS } from './handlers.ts';
import { IDENTITY } from './identity.ts';
import { JOINS } from './joins.ts';
import { MOMENTS } from './moments.ts';
import { STATUS } from './status.ts';
import { TABLES } from './tables.ts';

export const PROGRAMS: readonly ProgramMutant[] = [
  {
    id: 'DEAD-LINK',
    title: 'detecting a silent connection is left to TCP',
    file: 'packages/node/src/peers/silence.ts',
    find: '    this.#onSilent();',
    replace: '    if (this.#timeoutFactor < 0) this.#onSilent();',
    rule: 'members serve again soon',
    test: {
      file: 'test/node/silent-links.system.test.ts',
      name: 'members reconnect and follow the leader after a network outage',
    },
  },
  {
    id: 'LOOKUPS-PILE-UP',
    title: 'each dial of a member begins its own lookup',
    file: 'packages/node/src/net/frame-socket.ts',
    find: 'lookup: lookupWhile(() => !socket.destroyed) };',
    replace: '...(port < 0 && { lookup: lookupWhile(() => !socket.destroyed) }) };',
    rule: 'members serve again soon',
    test: {
      file: 'test/node/hanging-names.system.test.ts',
      name: 'three of five members find each other after restarts, although two names hang',
    },
  },
  {
    id: 'WHOLE-FRAMES',
    title: 'a member notices a message only when all of it has arrived',
    file: 'packages/node/src/peers/incoming-peer.ts',
    find: 'if (this.#isEstablished) this.#peers.arriving(',
    replace: 'if (this.#isEstablished && bytes < 0) this.#peers.arriving(',
    rule: 'a slow link causes no election',
    test: {
      file: 'test/programs/members.sim.test.ts',
      name: 'a large write over slow links passes only if members notice partial messages',
    },
  },
  {
    id: 'LOCK-RETURNED-LOST',
    title: 'a lock is returned although the answer came after its ttl',
    file: 'packages/client/src/acquire.ts',
    find: '    while (!isFresh(askedAt, this.#ttl)) {',
    replace: '    while (token < 0 && !isFresh(askedAt, this.#ttl)) {',
    rule: 'a lock that is returned is held',
    test: {
      file: 'test/programs/locks.sim.test.ts',
      name: 'a lock whose answer comes after its ttl is held when it is returned',
    },
  },
  {
    id: 'TTL-FROM-ANSWER',
    title: 'a holder counts the ttl of its lock from the answer to a renewal',
    file: 'packages/client/src/lock.ts',
    find: "      if (status === 'done') this.#confirm(askedAt, date);",
    replace:
      "      if (status === 'done') this.#confirm(performance.now(), Math.max(date, Date.now()));",
    rule: 'a lock has one holder although answers are slow',
    test: {
      file: 'test/programs/locks.sim.test.ts',
      name: 'a holder counts the ttl from its request for a renewal, not from a late answer',
    },
  },
  {
    id: 'ONE-RENEWAL',
    title: 'a lock is lost when one renewal has failed',
    file: 'packages/client/src/lock.ts',
    find: '      this.#renewAt = now + this.#ttl * RETRY_AFTER;',
    replace: '      this.#renewAt = now + this.#ttl / RETRY_AFTER;',
    also: [
      {
        file: 'packages/client/src/lock.ts',
        find: 'timeout: this.#heldUntil - askedAt,',
        replace: 'timeout: this.#ttl * RENEW_AFTER,',
      },
    ],
    rule: 'a holder that reaches the cluster keeps its lock',
    test: {
      file: 'test/programs/locks.sim.test.ts',
      name: 'a lock survives an outage of 6 s, whenever it begins',
    },
  },
  {
    id: 'WATCH-GIVES-UP',
    title: 'a watch ends if its first read takes longer than the timeout of a call',
    file: 'packages/client/src/holders.ts',
    find: '{ timeout: Infinity, ...',
    replace: '{ timeout: driver.timeout, ...',
    rule: 'a watch goes on and misses nothing',
    test: { file: 'test/programs/locks.sim.test.ts', name: 'waits and watches last through 90 s' },
  },
  {
    id: 'OLD-ADDRESS',
    title:
      'a member that returns while its new address is being dialled keeps its old address in the log',
    file: 'packages/node/src/peers/peer-link.ts',
    find: 'if (this.#address !== logged && !this.#failed.has(logged)) {',
    replace: 'if (this.#address !== logged && !this.#failed.has(logged) && this.#isStopped) {',
    test: {
      file: 'test/node/peers.system.test.ts',
      name: 'a member that reconnects while its new address is being dialled still has that address recorded',
    },
  },
  {
    id: 'PATH-AS-URL',
    title: 'a path that is not a valid URL crashes the HTTP thread',
    file: 'packages/server/src/serve/http-thread.ts',
    find: "const [path] = url.replace(/^https?:\\/\\/[^/?#]*/i, '').split(/[?#]/, 1);",
    replace: "const path = new URL(url, 'http://member').pathname;",
    rule: 'every member is ready',
    test: {
      file: 'test/server/http-listeners.system.test.ts',
      name: 'every listener answers every request line in HTTP',
    },
  },
  {
    id: 'HALF-A-RENEWAL',
    title: 'unusable peer certificates are accepted',
    file: 'packages/node/src/settings/renewal.ts',
    find: 'if (error !== null) throw',
    replace: "if (error !== null && port === 'peers') throw",
    test: {
      file: 'test/node/credentials.system.test.ts',
      name: 'an unusable certificate changes nothing, even for ports whose own certificate is valid',
    },
  },
  {
    id: 'OLD-TLS',
    title: 'a certificate renewal drops the minimum TLS version',
    file: 'packages/node/src/net/secure-context.ts',
    find: "ca: pem(ca), minVersion: 'TLSv1.3' };",
    replace: 'ca: pem(ca) };',
    test: {
      file: 'test/node/credentials.system.test.ts',
      name: 'TLS 1.2 is refused at both ports, before and after a renewal',
    },
  },
  {
    id: 'REDIS-OVERLAP',
    title: 'a command that arrives while another one runs waits for more bytes',
    file: 'packages/api/src/resp/connection.ts',
    find: 'this.#hasUnparsed = true;',
    replace: 'this.#hasUnparsed = !this.#isBusy;',
    rule: 'Redis commands that overlap are all answered',
    test: { file: 'test/api/overlapping.system.test.ts', name: 'redis' },
  },
  {
    id: 'UNGUARDED-SCRIPT',
    title: 'a script writes results computed from values that have since changed',
    file: 'packages/api/src/resp/optimistic/transaction.ts',
    find: 'transact([...work.guards, ...guards, ...ofNamespaces], steps);',
    replace: 'transact([...work.guards, ...ofNamespaces], steps);',
    test: {
      file: 'test/api/resp-scripts.system.test.ts',
      name: 'scripts at every member that count the same key lose nothing',
    },
  },
  {
    id: 'UNSYNCED-NAME',
    title: 'entries are acknowledged from a log whose name is not durable',
    file: 'packages/store/src/level/level-engine.ts',
    find: '.then(() => this.#names.sync())',
    replace: '.then(() => undefined)',
    test: {
      file: 'test/store/level-directory.test.ts',
      name: "the name of LevelDB's next log is synced before anything written there is acknowledged",
    },
  },
  {
    id: 'NOTHING-AFTER-A-GAP',
    title:
      'recovery discards everything after the first damaged group, though a snapshot covers that group',
    file: 'packages/store/src/recovery/recovery.ts',
    find: '        entries: reachesSnapshot ? lowest!.entries : [],',
    replace:
      '        entries: reachesSnapshot && isWhole && missing.length > 0 ? lowest!.entries : [],',
    test: {
      file: 'test/store/recovery.sim.test.ts',
      name: 'a group that the snapshot covers: nothing is missing, and everything after it is kept',
    },
  },
  {
    id: 'LIMIT-WITHOUT-A-WAY-OUT',
    title: 'at the state limit nothing can be deleted',
    file: 'packages/replica/src/clients/commands.ts',
    find: 'if (full !== 0 && limits.mayGrow(commandsOf(request)))',
    replace: 'if (full !== 0)',
    rule: 'at the limit of the state there is room again after a deletion',
    test: {
      file: 'test/replica/requests.test.ts',
      name: 'at the state limit, deletions, deadlines and transactions of only these are accepted',
    },
  },
  {
    id: 'ENDLESS-LIST',
    title: 'a listing that never ends is followed far beyond its bound',
    file: 'packages/server/src/s3/listing.ts',
    find: 'emptyPages > transfer.limits.emptyPages',
    replace: 'emptyPages > 20 * transfer.limits.emptyPages',
    test: {
      file: 'test/server/s3-stores.system.test.ts',
      name: 'a list ends with an empty token; one that repeats itself or never ends is refused',
    },
  },
  {
    id: 'PATIENT-WITH-TLS',
    title: 'a client retries forever when its own TLS settings are wrong',
    file: 'packages/client/src/permanent-failure.ts',
    find: 'return problem === null\n    ? null\n    :',
    replace: "return problem === null || code !== '' ? null :",
    test: {
      file: 'test/client/lasting-failures.system.test.ts',
      name: 'a member without TLS, an untrusted CA and a wrong host name are reported',
    },
  },
  {
    id: 'VANISHED-CLIENT',
    title: 'the connection of a client whose machine lost power stays open forever',
    file: 'packages/api/src/listener.ts',
    find: '  keepAlive: true,',
    replace: '  keepAlive: false,',
    test: {
      file: 'test/api/vanished-client.test.ts',
      name: 'a connection whose client vanished is closed, though nothing is sent on it',
    },
  },
  {
    id: 'NAMELESS-TLS',
    title: 'a member is dialled without the server name by which proxies route TLS',
    file: 'packages/node/src/net/frame-socket.ts',
    find: 'isIP(host) === 0 ? { servername: host }',
    replace: 'isIP(host) === 7 ? { servername: host }',
    test: {
      file: 'test/node/credentials.system.test.ts',
      name: 'a member is dialled with its host name as SNI, and an IP address is not sent as one',
    },
  },
  {
    id: 'LASTING-PATIENCE',
    title: 'each silence delays the detection of a dead link further, despite traffic in between',
    file: 'packages/node/src/peers/silence.ts',
    find: 'this.#timeoutFactor = 1;',
    replace: 'this.#timeoutFactor = MAX_TIMEOUT_FACTOR;',
    test: {
      file: 'test/node/silence.test.ts',
      name: 'quick answers end the back-off',
    },
  },
  {
    id: 'EAGER-DIALS',
    title: 'a peer that closes every connection is redialled without back-off',
    file: 'packages/node/src/peers/peer-link.ts',
    find: 'Math.min(Math.max(this.#pause * 2, FIRST_PAUSE_MS), MAX_PAUSE_MS)',
    replace: 'Math.min(FIRST_PAUSE_MS, MAX_PAUSE_MS)',
    rule: 'a newcomer that hangs up is dialled ever more rarely',
    test: {
      file: 'test/node/peers.system.test.ts',
      name: 'a peer that closes each connection at once is redialled with increasing backoff',
    },
  },
  {
    id: 'NEVER-FORWARDED',
    title: 'a client that cannot reach the leader is redirected there forever',
    file: 'packages/node/src/clients/write-forwarding.ts',
    find: 'now - this.#since >= FORWARD_AFTER_MS',
    replace: 'now - this.#since >= 1e9 * FORWARD_AFTER_MS',
    rule: 'a client that reaches only one member can write',
    test: {
      file: 'test/node/write-forwarding.test.ts',
      name: 'forwarding begins after half a second of failed redirects, and then stays on',
    },
  },
  {
    id: 'ONE-AFTER-ANOTHER',
    title: 'each member that cannot be reached costs a client half a second',
    file: 'packages/client/src/engine/links.ts',
    find: 'if (![...this.all].some(({ isSilent }) => isSilent)) return next;',
    replace: 'if (!next.isSilent) return next;',
    rule: 'addresses that lead nowhere delay a client only once',
    test: {
      file: 'test/client/retries.test.ts',
      name: 'members that cannot be reached cost half a second together, not each',
    },
  },
  {
    id: 'DOOR-KEPT-SHUT',
    title: 'idle connections lock out health checks',
    file: 'packages/server/src/serve/http-thread.ts',
    find: 'if (sockets.size > MAX_CONNECTIONS) sockets.values().next().value!.destroy();',
    replace: 'if (sockets.size > MAX_CONNECTIONS) socket.destroy();',
    rule: 'idle connections keep no probe waiting',
    test: {
      file: 'test/server/metrics-listener.system.test.ts',
      name: 'idle connections do not block liveness probes',
    },
  },
  {
    id: 'HALF-AN-UPLOAD',
    title: 'the parts of a backup that failed stay in the store',
    file: 'packages/server/src/s3/upload.ts',
    find: 'await this.#abort();',
    replace: 'void this.#abort;',
    test: {
      file: 'test/server/s3-backups.system.test.ts',
      name: 'a refused part leaves no object and no partial upload, and releases the state',
    },
  },
  {
    id: 'DEAF-AT-THE-START',
    title: 'SIGHUP kills a member that is still starting',
    file: 'packages/seedraft/src/cli/program.ts',
    find: "process.on('SIGHUP', () => {});",
    replace: "process.on('SIGPIPE', () => {});",
    also: [
      {
        file: 'packages/seedraft/src/cli/commands/serve.ts',
        find: '  reloadOnSignal(settings, options.credentials, logger);',
        replace: '  void reloadOnSignal;',
      },
      {
        file: 'packages/seedraft/src/cli/commands/serve.ts',
        find: '    return await run(started, logger, stop);',
        replace:
          '    reloadOnSignal(settings, options.credentials, logger);\n    return await run(started, logger, stop);',
      },
    ],
    rule: 'ALIVE',
    test: {
      file: 'test/server/signals.system.test.ts',
      name: 'signals are handled at every stage of a member process',
    },
  },
  {
    id: 'SCAN-WITHOUT-TYPE',
    title: 'libraries that flush a Redis cache get a syntax error',
    file: 'packages/api/src/resp/commands/paging.ts',
    find: '{ MATCH: 1, COUNT: 1, TYPE: 1 }',
    replace: '{ MATCH: 1, COUNT: 1 }',
    rule: 'Redis libraries get what they ask for',
    test: {
      file: 'test/api/resp.system.test.ts',
      name: 'SCAN filters by type, and handles the cursors that other clients send',
    },
  },
  {
    id: 'NO-SENTINEL',
    title: 'Redis clients cannot find another member',
    file: 'packages/api/src/resp/commands/sentinel.ts',
    find: 'if (!Object.hasOwn(ARITY, word)) {',
    replace: "if (!Object.hasOwn(ARITY, word) || word.startsWith('GET')) {",
    rule: 'Redis libraries get what they ask for',
    test: {
      file: 'test/api/tls.system.test.ts',
      name: 'ioredis and node-redis connect through sentinels, with TLS and a token',
    },
  },
  {
    id: 'INFO-NEEDS-A-LEADER',
    title: 'without a leader a Redis library never becomes ready',
    file: 'packages/api/src/resp/commands/server.ts',
    find: 'type Plan, readLocal }',
    replace: 'type Plan, read as readLocal }',
    also: [
      {
        file: 'packages/api/src/resp/commands/server.ts',
        find: '() => render([]),',
        replace: 'render([]) === null,',
      },
    ],
    rule: 'every answer is one of its protocol',
    test: {
      file: 'test/api/resp.system.test.ts',
      name: 'without a leader: prompt errors, stale reads on request, and a stop ends every connection',
    },
  },
  {
    id: 'FEW-ARGUMENTS',
    title: 'a long list of keys to delete ends the connection',
    file: 'packages/api/src/resp/connection.ts',
    find: 'maxArguments: MAX_ARGUMENTS }',
    replace: 'maxArguments: MAX_ARGUMENTS / 64 }',
    rule: 'Redis deletes as many keys as a request holds',
    test: {
      file: 'test/api/resp.system.test.ts',
      name: 'multi-key commands take as many keys as fit in a request; KEYS has no separate limit',
    },
  },
  {
    id: 'LEFT-BEHIND',
    title: 'a member that returns at a new address keeps its old address in the log',
    file: 'packages/node/src/peers/peer-link.ts',
    find: 'this.#staleAddress === this.#known[0]\n      ? this.#address',
    replace: 'this.#staleAddress === this.#known[0] && this.#isStopped ? this.#address',
    rule: 'the list of members leads to each of them',
    test: {
      file: 'test/server/moves.system.test.ts',
      name: 'members can move to new addresses one by one, and all at once',
    },
  },
  {
    id: 'LAST-WORDS',
    title: 'packets from the host of a killed process count as a sign of life',
    file: 'packages/node/src/peers/peers.ts',
    find: 'if (!hasAnswered || before.isClosed) {',
    replace: 'if (!hasAnswered) {',
    test: {
      file: 'test/node/peers.system.test.ts',
      name: 'a second process of the same member is refused while the first is alive',
    },
  },
  {
    id: 'NEGATIVE-CURSOR',
    title: 'a negative cursor is refused instead of giving an empty page as in Redis',
    file: 'packages/api/src/resp/commands/paging.ts',
    find: 'if (!CURSOR.test(given)) throw',
    replace: "if (!CURSOR.test(given) || given.startsWith('-')) throw",
    rule: 'Redis libraries get what they ask for',
    test: {
      file: 'test/api/resp.system.test.ts',
      name: 'SCAN filters by type, and handles the cursors that other clients send',
    },
  },
  {
    id: 'SLOW-TO-DOUBT',
    title: 'a client tries another member only when the first has failed permanently',
    file: 'packages/client/src/engine/connection.ts',
    find: 'Math.max(2 * short, usual)',
    replace: 'Math.max(2 * dial, short, usual)',
    rule: 'addresses that lead nowhere delay a client only once',
    test: {
      file: 'test/client/retries.test.ts',
      name: 'one that cannot be reached delays a new client by half a second, and may still be the first to answer',
    },
  },
  {
    id: 'TWO-AT-ONE-ADDRESS',
    title: 'a member is added at the address of another running member',
    file: 'packages/client/src/tickets.ts',
    find: "if (address === '' || there === undefined) continue;",
    replace: "if (address === '' || there === undefined || there.id > 0) continue;",
    rule: 'one address has one member',
    test: {
      file: 'test/client/tickets.system.test.ts',
      name: 'no member is added at an occupied address, even by two concurrent requests',
    },
  },
  {
    id: 'OPERATOR-OVERRULED',
    title: "an operator's change of an address is reverted",
    file: 'packages/node/src/health/monitor.ts',
    find: 'if (isAppended) peers.recorded(this.#inForce.configuration);',
    replace: 'if (isAppended && next.index < 0) peers.recorded(this.#inForce.configuration);',
    rule: 'what an operator changes in the list of members stays',
    test: {
      file: 'test/node/moved-members.system.test.ts',
      name: 'an update right after a move stays',
    },
  },
  {
    id: 'HASTY-BACKUP',
    title: 'a backup with a very long timeout is aborted after a millisecond',
    file: 'packages/client/src/backup.ts',
    find: 'setTimeout(giveUp, timerDelay(timeout))',
    replace: 'setTimeout(giveUp, timeout || timerDelay(timeout))',
    rule: 'a backup may take as long as somebody allows',
    test: {
      file: 'test/client/long-times.system.test.ts',
      name: 'calls, backups and locks may take %d ms',
    },
  },
  {
    id: 'PATIENT-WITHOUT-TLS',
    title: 'a client retries TLS forever against a port without TLS',
    file: 'packages/client/src/permanent-failure.ts',
    find: '/wrong version/.test(message)) {',
    replace: '/wrong version!/.test(message)) {',
    also: [
      {
        file: 'packages/client/src/permanent-failure.ts',
        find: '/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/',
        replace: '/WRONG_VERSION_NUMBER!/',
      },
    ],
    rule: 'a client that expects TLS is told at once that there is none',
    test: {
      file: 'test/client/lasting-failures.system.test.ts',
      name: 'a member without TLS, an untrusted CA and a wrong host name are reported',
    },
  },
  {
    id: 'RECORDS-DIRECTORY',
    title: "a protocol's write counts as durable before its directory is synced",
    file: 'packages/store/src/level/record-store.ts',
    find: '    await this.#names.sync();',
    replace: '    if (this.#seq < 0) await this.#names.sync();',
    test: {
      file: 'test/store/level/record-store.test.ts',
      name: 'a write fails if the directory cannot be synced after it',
    },
  },
  {
    id: 'GROUP-TIMER',
    title: 'no timer releases the commands that wait for a write',
    file: 'packages/node/src/driver/driver.ts',
    find: 'Math.min(this.replica.deadline, this.#requests.dueAt)',
    replace: 'Math.min(this.replica.deadline, Infinity)',
    test: {
      file: 'test/node/driver.test.ts',
      name: 'if a write does not end, a timer releases the waiting command before the next tick',
    },
  },
  {
    id: 'GROUP-AT-FOLLOWERS',
    title: 'only followers let commands wait for the next write',
    file: 'packages/node/src/driver/driver.ts',
    find: 'const write = this.#isFollowing ?',
    replace: 'const write = !this.#isFollowing ?',
    test: {
      file: 'test/node/driver.test.ts',
      name: 'commands that reach a leader during a write share the next write',
    },
  },
  {
    id: 'LEARNER-ALWAYS-LAGS',
    title: 'a learner acknowledges nothing while any entry waits to be applied',
    file: 'packages/core/src/applying.ts',
    find: 'waiting > round.capacity',
    replace: 'waiting > 0',
    test: {
      file: 'test/core/catching-up.test.ts',
      name: 'a learner that keeps up acknowledges, although some entry always waits',
    },
  },
  {
    id: 'PRIORITY-IN-A-DEPLOYMENT',
    title: 'a preferred member takes a lead that it must hand back',
    file: 'packages/replica/src/replica.ts',
    find: 'tables?.wouldHandOverTo(to)',
    replace: 'tables?.wouldHandOverTo(0)',
    test: {
      file: 'test/replica/table-deployment.sim.test.ts',
      name: 'version does not take the lead',
    },
  },
  {
    id: 'QUERY-OVERTAKES',
    title: 'a query passes the waiting commands of its own connection',
    file: 'packages/node/src/driver/request-queue.ts',
    find: '!isQuery(asked) || this.#connectionsWithCommands.has(connection)',
    replace: '!isQuery(asked)',
    rule: "no query overtakes its connection's commands",
    test: {
      file: 'test/node/request-queue.test.ts',
      name: 'each request leaves once, in the order of its connection, and only commands wait',
    },
  },
  ...TABLES,
  ...APPLICATIONS,
  ...ARCHIVE,
  ...GREEDY_CLIENTS,
  ...HANDLERS,
  ...MOMENTS,
  ...STATUS,
  ...IDENTITY,
  ...JOINS,
];
