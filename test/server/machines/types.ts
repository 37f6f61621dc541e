/**
 * Proves, by being compiled with the build: names, inputs and results reach the callers of a
 * definition and of a class, and what compiled against 0.2.0 still does. Nothing here runs.
 */
import { type CreateNodeOptions, createNode, type NodeHandle, type StateMachine } from 'seedraft';
import { connect as connectPage } from 'seedraft/browser';
import { type Client, connect } from 'seedraft/client';
import { useLive } from 'seedraft/react';
import type notes from '../../seedraft/dev/project/machine.ts';
import seats from './seats.ts';

const endpoints = ['127.0.0.1:1'];
const member = { address: '127.0.0.1:1', data: 'data' };

export async function definition(): Promise<void> {
  const client = await connect({ endpoints, machine: seats });
  const node = await createNode({ ...member, machine: seats });
  client satisfies Client;
  node satisfies NodeHandle;
  node.stateMachine.state.seats satisfies Map<number, string>;
  // @ts-expect-error: the state has no such key.
  node.stateMachine.state.sets;

  for (const { commands, queries } of [client, node]) {
    (await commands.book({ seat: 1, guest: 'Ada' }, { timeout: 5 })) satisfies number;
    (await queries.all(undefined, { mode: 'stale' })).opens satisfies Date;
    // @ts-expect-error: a wrong name.
    await commands.bok({ seat: 1, guest: 'Ada' });
    // @ts-expect-error: a query is no command.
    await commands.free();
    // @ts-expect-error: a wrong input.
    await commands.book({ seat: '1', guest: 'Ada' });
    // @ts-expect-error: a missing input.
    await commands.book();
    // @ts-expect-error: a wrong use of the result.
    (await queries.free()) satisfies string;
    // @ts-expect-error: a wrong mode.
    await queries.free(undefined, { mode: 'fresh' });
  }
}

type Command = { op: 'add'; job: string } | { op: 'take'; count: number };
type Query = readonly ['size'] | readonly ['has', string];

declare class Scheduler implements StateMachine<Command, string[], Query, number> {
  readonly jobs: string[];
  apply(command: Command): string[];
  query(query: Query): number;
  snapshot(): Iterator<unknown>;
  restore(): void;
}

export declare class Wrong implements StateMachine<Command, number> {
  // @ts-expect-error: the result is not the declared one.
  apply(command: Command): string;
  query(): null;
  snapshot(): Iterator<unknown>;
  restore(): void;
}

export async function typedClass(): Promise<void> {
  const client = await connect<Scheduler>({ endpoints });
  client satisfies Client;
  (await client.command({ op: 'take', count: 1 })) satisfies string[];
  (await client.batch([{ op: 'add', job: 'a' }])) satisfies string[][];
  (await client.query(['has', 'a'], 'stale')) satisfies number;
  // @ts-expect-error: a wrong name.
  await client.command({ op: 'tkae', count: 1 });
  // @ts-expect-error: a wrong use of the result.
  (await client.query(['size'])) satisfies string;

  const node = await createNode({ ...member, machine: () => new Scheduler() });
  const job = String(Math.random());
  node satisfies NodeHandle;
  node.stateMachine.jobs satisfies string[];
  (await node.propose({ op: 'add', job })) satisfies string[];
  (await node.query(['has', job], 'lease', { timeout: 100 })) satisfies number;
  // @ts-expect-error: a wrong name.
  await node.propose({ op: 'tkae' });
  // @ts-expect-error: a wrong name beside a variable.
  await node.propose({ op: 'ad', job });
  // @ts-expect-error: a missing field.
  await node.propose({ op: 'take' });
  // @ts-expect-error: a wrong field.
  await node.propose({ op: 'take', count: job });
  // @ts-expect-error: no command at all.
  await node.propose(5);
  // @ts-expect-error: a wrong query.
  await node.query(['sise']);
  // @ts-expect-error: a wrong use of the result.
  (await node.propose({ op: 'take', count: 1 })) satisfies number;
}

declare class Untyped implements StateMachine {
  apply(command: unknown): number;
  query(): number;
  snapshot(): Iterator<unknown>;
  restore(): void;
}

export async function withoutTypes(options: CreateNodeOptions, body: unknown): Promise<void> {
  let node = await createNode(options);
  node = await createNode({ ...member, machine: () => new Scheduler() });
  (await node.propose('anything')) as string;

  const untyped = await createNode({ ...member, machine: () => new Untyped() });
  (await untyped.propose(['anything'])) as string;
  (await untyped.query(null)) as string;

  const typed = await createNode({ ...member, machine: () => new Scheduler() });
  const [command, query] = [{ op: 'take', count: 1 }, ['has', 'a']];
  await typed.propose(command);
  await typed.query(query);
  await typed.propose(body);
  await typed.propose(body as Record<string, unknown>);
  await typed.propose(JSON.parse('{}'));

  const client: Awaited<ReturnType<typeof connect>> = await connect({ endpoints });
  (await client.command(body)) as string;
}

export function useNote(id: number, isShown: boolean): string {
  const { live } = connectPage<typeof notes>({ urls: ['/'] });
  useLive(isShown ? live.mine : null).data satisfies string[] | undefined;
  // @ts-expect-error: the input is missing.
  useLive(live.note);
  // @ts-expect-error: the input is a number.
  useLive(live.note, 'one');
  const { data, error, isLoading } = useLive(live.note, id);
  if (isLoading) return '';
  return error ? error.message : data;
}
