/** The clients of ../machines.ts, as stores for the usual reads and writes. */
import { hostname } from 'node:os';
import { connect as connectBrowser, RequestError } from 'seedraft/browser';
import { connect, SeedraftError } from '../../../../client/src/index.ts';
import { answerOf, tryConnect } from '../../clients/native.ts';
import { OperationError, type Store } from '../../store.ts';
import { replayed, tables, type Write } from '../machines.ts';
import { MACHINE_HTTP_PORT, type MachineKind, PORTS } from '../ports.ts';
import { endpointsAt } from './targets.ts';

interface Calls {
  write(input: Write): Promise<unknown>;
  read(key: string): Promise<unknown>;
  close(): unknown;
}

const endpoints = endpointsAt(PORTS.native);

async function callsOf(kind: MachineKind, timeout: number): Promise<Calls | null> {
  if (kind === 'class') {
    const client = await tryConnect(endpoints, timeout);
    return (
      client && {
        write: (input) => client.command(input),
        read: (key) => client.query(key),
        close: () => client.close({ within: 0 }),
      }
    );
  }
  const token = hostname();
  if (kind === 'tables' && Math.random() < 0.5) {
    const urls = endpointsAt(MACHINE_HTTP_PORT).map((endpoint) => `http://${endpoint}`);
    const { commands, queries, close } = connectBrowser<typeof tables>({ urls, token, timeout });
    return { write: commands.write, read: queries.read, close };
  }
  const timeouts = { call: timeout, connect: 2000, silence: 500 };
  const machine = (kind === 'tables' ? tables : replayed) as typeof tables;
  const client = await connect({ endpoints, timeouts, machine }).catch((error: unknown) => {
    if (error instanceof SeedraftError) return null;
    throw error;
  });
  const options = kind === 'tables' ? { token } : {};
  return (
    client && {
      write: (input) => client.commands.write(input, options),
      read: (key) => client.queries.read(key, options),
      close: () => client.close({ within: 0 }),
    }
  );
}

const outcomeOf = (answer: Promise<unknown>): Promise<unknown> =>
  answerOf(answer).catch((error: unknown) => {
    throw error instanceof RequestError ? new OperationError(error.outcome, error.message) : error;
  });

/** Resolves with null if no member answers. */
export async function openMachine(kind: MachineKind, timeout: number): Promise<Store | null> {
  const calls = await callsOf(kind, timeout);
  if (calls === null) return null;
  const write = (input: Write): Promise<unknown> => outcomeOf(calls.write(input));
  return {
    get: async (key) => (await outcomeOf(calls.read(key))) as string | null,
    put: async (key, value) => void (await write({ key, value })),
    cas: async (key, expected, value) => (await write({ key, value, expected })) === expected,
    delete: async (key) => (await write({ key, value: null })) !== null,
    close: async () => void (await calls.close()),
  };
}

/** Throws unless every notice has got its result or was abandoned. */
export async function checkNotices(): Promise<void> {
  await using client = await connect({ endpoints, machine: tables });
  const open = await client.queries.notices();
  if (open.length > 0) throw new Error(`the notices ${open.join(', ')} have not ended`);
}
