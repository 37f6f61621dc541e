/** Commands about the connection itself: authentication, protocol version, database. */
import { type Access, mayDo } from '../../protocol.ts';
import { arityFailure, excerpt, failure, numberOf, SYNTAX, upperCase } from '../codec/arguments.ts';
import { Line, OK, type Reply, Verbatim } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { answer, type Plan } from '../plan.ts';
import { DATABASES, type RedisSession } from '../session.ts';
import { type CommandTable, commandFactory } from './command.ts';
import { REDIS_VERSION } from './server.ts';

const command = commandFactory({ group: 'connection' });
const noScript = commandFactory({ group: 'connection', isNoScript: true });
const immediate = commandFactory({ group: 'connection', isNoScript: true, isImmediate: true });

export const CONNECTION: CommandTable = {
  ping: command('read', -1, 'Returns PONG, or the argument.', (args) => {
    if (args.length > 2) throw arityFailure('ping');
    return answer(args[1] ?? new Line('PONG'));
  }),
  echo: command('read', 2, 'Returns the argument.', ([, text]) => answer(text!)),
  select: command(
    'read',
    2,
    `Selects a database, 0 to ${DATABASES - 1}: the namespace of that name; 0 is the default one.`,
    ([, given], session) => {
      const database = numberOf(given, -(2 ** 31), 2 ** 31 - 1);
      if (database < 0 || database >= DATABASES) throw failure('ERR DB index is out of range');
      session.database = database;
      return answer(OK);
    },
  ),
  readonly: noScript(
    'read',
    1,
    "Serves reads of this connection from this member's own state, which may be old.",
    (_, session) => {
      session.readsStale = true;
      return answer(OK);
    },
  ),
  readwrite: noScript(
    'read',
    1,
    'Makes reads of this connection linearizable again.',
    (_, session) => {
      session.readsStale = false;
      return answer(OK);
    },
  ),
  client: noScript(
    'read',
    -2,
    'Information about this connection: ID GETNAME SETNAME SETINFO INFO LIST.',
    planClient,
  ),
  hello: noScript(
    'none',
    -1,
    'Selects the version of the protocol, 2 or 3: AUTH SETNAME.',
    planHello,
  ),
  auth: noScript(
    'none',
    -2,
    'Authenticates with a token as the password; the user name is ignored.',
    (args, session) => {
      if (args.length > 3) throw failure(SYNTAX);
      authenticate(session, args.at(-1)!);
      return answer(OK);
    },
  ),
  reset: immediate('none', 1, 'Resets the connection to its initial state.', (_, session) => {
    session.reset();
    return answer(new Line('RESET'));
  }),
  quit: immediate('none', -1, 'Closes the connection.', (_, session) => {
    session.shouldClose = true;
    return answer(OK);
  }),
};

function authenticate(session: RedisSession, token: Buffer): void {
  const { context } = session.server;
  const granted: Access = context.access(token.toString());
  if (!mayDo(granted, 'read') && mayDo(context.access(''), 'read')) {
    throw failure(
      'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?',
    );
  }
  if (!mayDo(granted, 'read')) {
    throw failure('WRONGPASS invalid username-password pair or user is disabled.');
  }
  session.token = token.toString();
  session.access = granted;
}

function planHello(args: Arguments, session: RedisSession): Plan {
  const asked = args[1];
  const notANumber = 'ERR Protocol version is not an integer or out of range';
  const version =
    asked === undefined ? session.version : numberOf(asked, -(2 ** 31), 2 ** 31 - 1, notANumber);
  if (version !== 2 && version !== 3) throw failure('NOPROTO unsupported protocol version');

  let token: Buffer | null = null;
  let { name } = session;
  for (let at = 2; at < args.length; at += 1) {
    const option = upperCase(args[at]);
    const isAuth = option === 'AUTH' && at + 2 < args.length;
    if (!isAuth && !(option === 'SETNAME' && at + 1 < args.length)) {
      throw failure(`ERR Syntax error in HELLO option '${excerpt(args[at]!)}'`);
    }
    if (isAuth) token = args[at + 2]!;
    else name = nameOf(args[at + 1]!);
    at += isAuth ? 2 : 1;
  }

  if (token !== null) authenticate(session, token);
  if (!mayDo(session.access, 'read')) {
    throw failure(
      'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time',
    );
  }

  session.name = name;
  session.version = version;
  return answer(
    new Map<string, Reply>([
      ['server', 'redis'],
      ['version', REDIS_VERSION],
      ['proto', version],
      ['id', session.id],
      ['mode', 'standalone'],
      ['role', 'master'],
      ['modules', []],
    ]),
  );
}

/** Names are limited because they stay in memory and appear in every CLIENT LIST. */
const MAX_NAME = 256;

function nameOf(argument: Buffer): string {
  const name = argument.toString('latin1');
  if (name.length > MAX_NAME) {
    throw failure(`ERR Client names have at most ${MAX_NAME} characters.`);
  }
  if (/^[!-~]*$/.test(name)) return name;
  throw failure('ERR Client names cannot contain spaces, newlines or special characters.');
}

/** The arity of each subcommand, counting command and subcommand. */
const CLIENT_ARITY: Readonly<Record<string, number>> = {
  ID: 2,
  GETNAME: 2,
  SETNAME: 3,
  SETINFO: 4,
  INFO: 2,
  LIST: 2,
};

function planClient(args: Arguments, session: RedisSession): Plan {
  const word = upperCase(args[1]);
  if (!Object.hasOwn(CLIENT_ARITY, word)) {
    throw failure(`ERR unknown subcommand '${excerpt(args[1]!)}'. Try CLIENT HELP.`);
  }
  if (args.length !== CLIENT_ARITY[word]) throw arityFailure(`client|${word.toLowerCase()}`);

  switch (word) {
    case 'ID':
      return answer(session.id);
    case 'GETNAME':
      return answer(session.name === '' ? null : session.name);
    case 'SETNAME':
      session.name = nameOf(args[2]!);
      return answer(OK);
    case 'SETINFO':
      return answer(OK);
    case 'INFO':
      return answer(new Verbatim(`${lineOf(session)}\n`));
    default:
      return answer(new Verbatim([...session.server.sessions].map(lineOf).join('\n').concat('\n')));
  }
}

function lineOf({ id, address, name, database, version }: RedisSession): string {
  return `id=${id} addr=${address} name=${name} db=${database} resp=${version}`;
}
