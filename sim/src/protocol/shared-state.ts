/**
 * Detects module-level state, which simulated members would wrongly share or keep through a crash.
 * A run records each member's inputs and outputs. A fresh member is then given the same inputs, and
 * must produce the same outputs.
 */

import { isRecord } from '../../../packages/codec/src/index.ts';
import { withConsole } from '../engine/log-lines.ts';
import type { RunResult } from '../engine/result.ts';
import { withoutAmbient } from '../time/ambient.ts';
import { asSent } from './carried.ts';
import { isProtocol } from './contract.ts';
import { ProtocolIds } from './id-libraries.ts';
import type {
  MemberPorts,
  Protocol,
  ProtocolEffects,
  ProtocolInput,
  ProtocolMember,
} from './protocol.ts';
import { digestOf } from './state-digest.ts';

/** The most steps of a run that are recorded. */
const MAX_STEPS = 3_000;

const NOTE =
  'a new member acted differently on the same inputs, so members depend on a variable of their module. Deployed members do not share such a variable, and a crash resets it. Move the variable into member(), or persist it';

const runsOf = new WeakMap<object, number>();

/**
 * Returns the result of `run`, with a warning if the protocol's members share state. To keep the
 * cost small, only a protocol's 1st, 2nd, 4th, 8th, ... run is checked. If `own` is not a protocol,
 * nothing is checked.
 */
export function notingSharedState<Own extends object | undefined>(
  own: Own,
  run: (own: Own | Protocol) => RunResult,
): RunResult {
  // Skip protocols that are class instances, since copying one would lose its methods.
  if (!isRecord(own) || !isProtocol(own) || typeof own.member !== 'function') return run(own);
  const count = (runsOf.get(own) ?? 0) + 1;
  runsOf.set(own, count);
  if ((count & (count - 1)) !== 0) return run(own);

  const lives: Life[] = [];
  const budget = { steps: MAX_STEPS };
  const member = (ports: MemberPorts): ProtocolMember => {
    if (budget.steps <= 0) return own.member(ports);
    lives.push(new Life(own, ports));
    return lives.at(-1)!.record(budget);
  };
  const result = run({ ...own, member });
  // Replay the members' boots in reverse order. Otherwise an earlier boot could recreate the shared
  // state that a later one relied on, and the sharing would go unnoticed.
  const repeats = (): boolean => lives.reverse().every((life) => life.repeats());
  const isQuiet = (): boolean => true;
  if (withConsole(isQuiet, () => withoutAmbient(repeats, true))) return result;
  return { ...result, warnings: [...(result.warnings ?? []), NOTE] };
}

interface Step {
  readonly input: ProtocolInput;
  /** If the input is `Persisted`: the index of the step that started the write and gave its tag. */
  readonly tagOf: number | undefined;
  readonly digest: string;
}

/** One member, from its boot to its crash. */
class Life {
  readonly #protocol: Protocol;
  readonly #ports: MemberPorts;
  readonly #steps: Step[] = [];
  /** What `draw` and `suffers` have returned, in order. */
  readonly #answers: unknown[] = [];

  constructor(protocol: Protocol, ports: MemberPorts) {
    this.#protocol = protocol;
    this.#ports = { ...ports, records: copyOfRecords(ports.records) };
  }

  record(budget: { steps: number }): ProtocolMember {
    const member = this.#boot(this.#ports, (ask) => {
      const answer = ask();
      if (budget.steps > 0) this.#answers.push(answer);
      return answer;
    });
    if (!isMember(member)) return member;

    const tags = new Map<unknown, number>();
    const step = (input: ProtocolInput): ProtocolEffects | undefined => {
      if (budget.steps <= 0) return member.step(input);
      const kept = copyOfInput(input);
      const tagOf = input.type === 'Persisted' ? tags.get(input.tag) : undefined;
      const effects = member.step(input);
      const position = this.#steps.length;
      tags.set(effects?.persist?.tag, position);
      this.#steps.push({ input: kept, tagOf, digest: digestOfStep(member, effects, position) });
      budget.steps -= 1;
      return effects;
    };
    return { step, state: () => member.state() };
  }

  repeats(): boolean {
    if (this.#steps.length === 0) return true;
    const answers = this.#answers.values();
    const tags: unknown[] = [];
    try {
      const ports = { ...this.#ports, reached() {}, log() {} };
      const member = this.#boot(ports, () => answers.next().value);
      return this.#steps.every(({ input, tagOf, digest }, position) => {
        const given = tagOf === undefined ? input : { ...input, tag: tags[tagOf] };
        const effects = member.step(Object.freeze(given));
        tags.push(effects?.persist?.tag);
        return digestOfStep(member, effects, position) === digest;
      });
    } catch {
      return false;
    }
  }

  /**
   * Creates the member. Its calls of `draw` and `suffers` go through `answer`, to record or replay.
   */
  #boot(ports: MemberPorts, answer: (ask: () => unknown) => unknown): ProtocolMember {
    const draw = new Proxy(ports.draw, {
      get(target, key) {
        const method: unknown = Reflect.get(target, key);
        if (typeof method !== 'function') return method;
        if (key !== 'pick')
          return (...given: unknown[]) => answer(() => method.apply(target, given));
        return (from: readonly unknown[]) =>
          from[answer(() => target.pick(Array.from(from, (_, index) => index))) as number];
      },
    });
    const suffers = (fault: string): boolean => answer(() => ports.suffers(fault)) as boolean;
    const ids = new ProtocolIds(draw);
    const records = copyOfRecords(ports.records);
    const member = ids.during(0, () => this.#protocol.member({ ...ports, records, draw, suffers }));
    if (!isMember(member)) return member;
    return {
      step: (input) => ids.during(input.at, () => member.step(input)),
      state: () => member.state(),
    };
  }
}

const isMember = (member: ProtocolMember | undefined): boolean =>
  typeof member?.step === 'function' && typeof member.state === 'function';

/** Copies the records, since a member may mutate the map and the byte arrays in it. */
const copyOfRecords = (records: MemberPorts['records']): MemberPorts['records'] =>
  new Map(Array.from(records, ([key, value]) => [key, asSent(value)]));

function copyOfInput(input: ProtocolInput): ProtocolInput {
  if (input.type === 'Receive') return { ...input, message: asSent(input.message) };
  if (input.type !== 'Request') return input;
  return { ...input, request: { ...input.request, input: asSent(input.request.input) } };
}

/**
 * Hashes a step's effects, without the tag, which need not be plain data. The member's state may be
 * large, so it is included only at growing intervals.
 */
function digestOfStep(
  member: ProtocolMember,
  effects: ProtocolEffects | undefined,
  position: number,
): string {
  const state = (): unknown => ({
    ...effects,
    persist: effects?.persist && { ...effects.persist, tag: null },
    deadline: String(effects?.deadline),
    state: (position & (position - 1)) === 0 ? member.state() : null,
  });
  try {
    const { hi, lo } = digestOf({ state });
    return `${hi} ${lo}`;
  } catch {
    // Ignore values that cannot be hashed, since the run itself reports them.
    return '';
  }
}
