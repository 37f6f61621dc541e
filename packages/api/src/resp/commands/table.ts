/** All commands, by name in lower case. */
import type { CommandTable } from './command.ts';
import { CONNECTION } from './connection.ts';
import { KEYSPACE } from './keyspace.ts';
import { OBJECTS } from './objects.ts';
import { PAGING } from './paging.ts';
import { scriptCommands } from './scripting.ts';
import { SENTINEL } from './sentinel.ts';
import { serverCommands } from './server.ts';
import { SKETCHES } from './sketches.ts';
import { STRINGS } from './strings.ts';
import { TRANSACTIONS } from './transactions.ts';

export const COMMANDS: CommandTable = {
  ...CONNECTION,
  ...serverCommands(() => COMMANDS),
  ...STRINGS,
  ...KEYSPACE,
  ...PAGING,
  ...OBJECTS,
  ...TRANSACTIONS,
  ...scriptCommands(() => COMMANDS),
  ...SENTINEL,
  ...SKETCHES,
};
