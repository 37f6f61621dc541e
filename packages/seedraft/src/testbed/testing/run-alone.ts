/**
 * Runs operations one after another on a single state machine, without a cluster.
 * Property tests (machine-commands.ts) and `fuzz` (campaign/solo.ts) use it.
 */
import { canonical, type Operation } from 'seedraft/check';
import { decodeOrThrow, tryEncode } from 'seedraft/codec';
import type { ApplyContext, StateMachine } from 'seedraft/replica';
import type { UserClient, UserDraw, UserOperation, UserSystem } from 'seedraft/sim';
import { MachineFailure, withoutAmbient, withTimeOf } from '#simulator';
import { SimulationFailure } from './failure-message.ts';

/**
 * The next operation of the client that `draw` names, whose `id` is also its index. `restore`
 * passes the state through a snapshot; `upgrade` does so too, and ends the use of the earlier
 * version.
 */
export type Step = { readonly time: number; readonly draw: UserDraw } | 'restore' | 'upgrade';

interface Options {
  /** Begins with the earlier version of the machine, if the config names one. */
  readonly startsEarlier?: boolean;
  /** Called before the machine runs. */
  onOperation?(f: string, input: unknown): void;
  onRestore?(): void;
}

/** Returns the operations, for the model. Throws SimulationFailure, or what a class throws. */
export function runAlone(own: UserSystem, steps: Iterable<Step>, options: Options): Operation[] {
  try {
    if (own.forRun === undefined) return play(own, steps, options);
    return withoutAmbient(() => play(own, steps, options), true);
  } catch (thrown) {
    throw thrown instanceof MachineFailure ? new SimulationFailure(thrown.sentence) : thrown;
  }
}

function play(own: UserSystem, steps: Iterable<Step>, options: Options): Operation[] {
  let isUpgraded = options.startsEarlier !== true;
  const checked = own.forRun?.(() => isUpgraded);
  const { machine: current, workload } = checked ?? own;
  const create = (): StateMachine => (isUpgraded ? current : (checked?.before ?? current))();

  const clients = new Map<number, UserClient>();
  const history: Operation[] = [];
  let machine = create();
  for (const step of steps) {
    if (typeof step === 'string') {
      options.onRestore?.();
      isUpgraded ||= step === 'upgrade';
      machine = throughSnapshot(machine, create);
      continue;
    }

    const { time, draw } = step;
    const { id: index, client: process } = draw;
    const client = clients.get(process) ?? workload(process);
    clients.set(process, client);
    const operation = client.next(draw);
    if (operation.isChecked === false) continue;

    const { f } = operation;
    const input =
      operation.input === undefined ? (operation.query ?? operation.command) : operation.input;
    options.onOperation?.(f, input);
    machine.onTime?.(time, index);
    const output = execute(machine, operation, { index, time, sessionId: 1 + process });

    const recorded = withTimeOf(own)?.(input, time) ?? input;
    const invoked = 2 * (index - 1);
    history.push({ process, f, input: recorded, output, invoked, returned: invoked + 1 });
    client.learn?.({ f, input }, output);
  }
  return history;
}

function execute(machine: StateMachine, operation: UserOperation, context: ApplyContext): unknown {
  const { f, command, query } = operation;
  const what = `the ${command === undefined ? 'query' : 'command'} of ${f}`;
  const bytes = encodeChecked(what, command ?? query);

  // As in a cluster, the machine gets a decoded copy, so it cannot change the history.
  const given = decodeOrThrow(bytes);
  const answer =
    command === undefined ? machine.query(given, context) : machine.apply(given, context);
  assertUnchanged(what, bytes, given);

  // A client receives undefined as null.
  encodeChecked(`the answer to ${f}`, answer ?? null);
  return operation.output === undefined ? (answer ?? null) : operation.output(answer);
}

function throughSnapshot(machine: StateMachine, create: () => StateMachine): StateMachine {
  const chunks = [...iterated(machine.snapshot())];
  for (const chunk of chunks) encodeChecked('a chunk of the snapshot', chunk);
  const restored = create();
  restored.restore(chunks);
  return restored;
}

function* iterated(chunks: Iterator<unknown>): Iterable<unknown> {
  for (let next = chunks.next(); !next.done; next = chunks.next())
    yield structuredClone(next.value);
}

/** Encodes a value as the cluster would. Throws SimulationFailure if that is impossible. */
function encodeChecked(what: string, value: unknown): Uint8Array {
  const encoded = tryEncode(value);
  if (encoded.ok) return encoded.bytes;
  throw new SimulationFailure(`${what} cannot be encoded: ${encoded.code}: ${encoded.reason}`);
}

/** Fails if the machine mutated its command, which other code reads afterwards. */
function assertUnchanged(what: string, before: Uint8Array, given: unknown): void {
  const after = tryEncode(given);
  if (after.ok && hexOf(after.bytes) === hexOf(before)) return;
  const asked = canonical(decodeOrThrow(before));
  const left = after.ok ? canonical(given) : `something that cannot be encoded (${after.reason})`;
  throw new SimulationFailure(
    `the machine changed ${what}: it was given ${asked}, and left ${left}. Copy it before changing it.`,
  );
}

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
