/** A user's machine under chaos: the workload and model of the simulator, through real clients. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  type Plan,
  Randomness,
  runUserCode,
  type UserClient,
  type UserOperation,
  type UserSystem,
  WorkloadDraw,
} from '../../../sim/src/index.ts';
import { type Client, SeedraftError } from '../../client/src/index.ts';
import type { Spec } from '../../machine/src/index.ts';
import type { LoadedMachine } from '../../server/src/index.ts';
import { UsageError } from '../../support/src/index.ts';
import {
  configOf,
  type MachineConfig,
  machineSystemOf,
  validateConfig,
} from '../../testbed/src/index.ts';
import { tryConnect } from './clients/native.ts';
import { identify } from './committed-log.ts';
import type { Request } from './machine-history.ts';
import { type MachineKind, machineKind } from './machine-kinds.ts';
import type { HistoryRecorder } from './recorder.ts';
import type { Session } from './workload.ts';

export interface ChaosMachine {
  readonly file: string;
  readonly system: UserSystem;
  /** Whether it has effects or callers, whose functions do I/O. */
  readonly hasOutside: boolean;
}

/** Long, since a command with an unknown outcome makes a wrong answer inconclusive. */
const CALL_TIMEOUT_MS = 20_000;
const MAX_FINAL_QUERIES = 200;

/** Prepares a machine for chaos runs. Throws UsageError if its file has no workload and model. */
export async function chaosMachineOf(loaded: LoadedMachine): Promise<ChaosMachine> {
  const { file, exported, create } = loaded;
  const given = configOf(exported);
  if (typeof given === 'function') {
    throw new UsageError(
      `${file} exports a machine without a workload and a model. Give --machine the config file that you use for fuzz.`,
    );
  }
  const problem = await validateConfig(given);
  if (problem !== null) throw new UsageError(`${file}: ${problem}.`);

  const { spec } = (given as MachineConfig).machine as { readonly spec?: Spec };
  // Its members would run its effects.
  if (spec === undefined && create().evaluation !== undefined) {
    throw new UsageError(
      `${file}: the config's machine has tables, so it must be the definition itself, not a function that calls the definition. Write defineConfig({ machine })`,
    );
  }
  const hasOutside = spec !== undefined && (spec.effects.size > 0 || spec.caller !== undefined);
  return { file, system: machineSystemOf(given as MachineConfig), hasOutside };
}

/**
 * The file that the members load. Drawn inputs must never reach a real handler of an effect, so no
 * run begins, and every token is refused unread.
 */
export function fileForMembers(
  { file, hasOutside }: ChaosMachine,
  folder: string,
  hasSlowCallers: boolean,
): string {
  if (!hasOutside && !hasSlowCallers) return file;
  const target = path.resolve(folder, 'machine.mjs');
  const slowHandlers = fileURLToPath(new URL('./slow-handlers.js', import.meta.url));
  const source = `import exported from ${JSON.stringify(path.resolve(file))};
import { addSlowHandlers } from ${JSON.stringify(slowHandlers)};

const definition = exported.machine ?? exported;
if (${hasSlowCallers}) addSlowHandlers(definition.spec);

export default () => {
  const machine = definition();
  machine.effects.perform = () => {};
  machine.callers.of = async () => ({ code: 'UNAUTHORIZED', reason: 'chaos takes no tokens.' });
  return machine;
};
`;
  writeFileSync(target, source);
  return target;
}

export const NO_OUTSIDE =
  'No effect was run and no call had a caller, since chaos must not reach real services. Use fuzz to test effects and callers';

export class MachineClients {
  /** By the position of the invocation among the events. */
  readonly requests = new Map<number, Request>();
  readonly #recorder: HistoryRecorder;
  readonly #kind: MachineKind;
  readonly #clients: readonly { readonly own: UserClient; readonly draw: WorkloadDraw }[];
  /** The distinct queries so far. Only the workload knows valid ones. */
  readonly #queries = new Map<string, UserOperation>();

  constructor({ system }: ChaosMachine, plan: Plan, recorder: HistoryRecorder) {
    const randomness = new Randomness(plan.root);
    this.#recorder = recorder;
    this.#kind = machineKind(system);
    this.#clients = Array.from({ length: plan.workload.clients }, (_, at) => ({
      own: runUserCode('the workload', () => system.workload(at)),
      draw: new WorkloadDraw(randomness.stream('client.own', at), at, plan.workload),
    }));
  }

  /** Connects client number `at`. Resolves with null if no member answers. */
  async open(at: number, endpoints: readonly string[]): Promise<Session | null> {
    const client = await tryConnect(endpoints, CALL_TIMEOUT_MS);
    if (client === null) return null;
    const { own, draw } = this.#clients[at]!;
    let process = this.#recorder.newProcess('native');

    const performNext = async (): Promise<boolean> => {
      draw.id = this.#recorder.newOperation();
      const operation = runUserCode("the workload's next()", () => own.next(draw));
      const ending = await this.#perform(client, process, operation);
      if (ending instanceof SeedraftError) {
        process = this.#recorder.newProcess('native');
        return ending.code !== 'TIMEOUT';
      }
      if (ending === null) return true;
      const call = { f: operation.f, input: inputOf(operation) };
      runUserCode("the workload's learn()", () => own.learn?.(call, ending.output));
      return true;
    };
    return { performNext, close: () => client.close({ within: 0 }) };
  }

  /** Repeats the queries of the run, so that the history shows lost writes. False if unanswered. */
  async readBack(endpoints: readonly string[]): Promise<boolean> {
    const client = await tryConnect(endpoints, CALL_TIMEOUT_MS);
    if (client === null) return false;
    try {
      const reader = this.#recorder.newProcess(null);
      for (const query of this.#queries.values()) {
        if ((await this.#perform(client, reader, query)) instanceof SeedraftError) return false;
      }
      return true;
    } finally {
      await client.close({ within: 0 });
    }
  }

  /** Null if a definition with tables has not run it. */
  async #perform(
    client: Client,
    process: number,
    operation: UserOperation,
  ): Promise<{ readonly output: unknown } | SeedraftError | null> {
    const { f, command, query, isChecked = true } = operation;
    const recorder = isChecked ? this.#recorder : null;
    const isQuery = query !== undefined;
    if (isQuery && this.#queries.size < MAX_FINAL_QUERIES) {
      this.#queries.set(identify(query), operation);
    }

    const request: Request = {
      command: isQuery ? null : identify(command),
      sent: query ?? command,
    };
    if (isChecked) this.requests.set(this.#recorder.events.length, request);
    recorder?.invoke(process, f, inputOf(operation));
    let answer: unknown;
    let index: number;
    try {
      ({ value: answer, index } = await client.indexed(
        isQuery
          ? { type: 'query', mode: 'linearizable', query }
          : { type: 'command', command, apart: null },
      ));
    } catch (error) {
      if (!(error instanceof SeedraftError)) throw error;
      if (error.code === 'MACHINE_ERROR') this.#recorder.unexpected.push(`${f}: ${error.message}`);
      if (isQuery || error.outcome === 'not applied') recorder?.failed(process, f);
      else recorder?.unknown(process, f);
      return error;
    }

    if (this.#kind.hasNotRun(answer)) {
      recorder?.failed(process, f);
      return null;
    }
    const exception = this.#kind.exceptionIn(answer);
    if (exception !== null) this.#recorder.unexpected.push(`${f} threw ${exception}`);
    Object.assign(request, { index, answer });

    const output = runUserCode(`output of ${f}`, () =>
      operation.output ? operation.output(answer) : answer,
    );
    recorder?.ok(process, f, output);
    return { output };
  }
}

function inputOf({ input, command, query }: UserOperation): unknown {
  return input === undefined ? (query ?? command) : input;
}
