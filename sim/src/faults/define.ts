/** Helpers for defining faults. */
import type { ZodRawShape, ZodType } from 'zod';
import { z } from 'zod';
import type { Fault, FaultWorld, Injected } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Draw } from '../time/random.ts';
import { resolve, target } from './target.ts';

/** A fault whose type has the keys that a scenario may write for it (scenario/fault-input.ts). */
export interface Defined<Name, Parameter, Main> extends Fault {
  readonly keys?: { readonly name: Name; readonly parameter: Parameter; readonly main: Main };
}

interface Named<Name> {
  readonly name: Name;
  readonly aliases?: readonly Name[];
}

/** Defines a fault; the schema determines the type of its parameters. */
export function defineFault<
  Name extends string,
  Schema extends ZodType,
  W extends FaultWorld,
  Main extends string = '',
>(
  fault: Fault<z.output<Schema>, W> &
    Named<Name> & { readonly schema: Schema; readonly main?: Main },
): Defined<Name, keyof z.input<Schema>, Main> {
  return fault as unknown as Fault;
}

type Given<Shape extends ZodRawShape> = z.output<z.ZodObject<Shape>>;

interface Targeted<Shape extends ZodRawShape, W extends FaultWorld, Struck>
  extends Omit<Fault, 'schema' | 'main' | 'draw' | 'inject'> {
  /** The target of a scenario that names none. Default: `random`. */
  readonly defaultTarget?: string;
  /** Targets for random faults. */
  readonly targets: readonly string[];
  /** Parameters besides the target. */
  readonly parameters?: Shape;
  draw?(draw: Draw, variant?: string): Given<Shape>;
  /** Injects the fault. Returns null if it cannot be applied to its target now. */
  hit(world: W, struck: Struck, parameters: Given<Shape>, draw: Draw): Injected | null;
}

type NoParameters = Record<never, ZodType>;

/** Defines a fault of all members that its target names. `hit` gets at least one. */
export function membersFault<
  Name extends string,
  W extends FaultWorld,
  Shape extends ZodRawShape = NoParameters,
>(
  definition: Targeted<Shape, W, readonly MemberView[]> & Named<Name>,
): Defined<Name, keyof Shape, 'target'> {
  const { defaultTarget = 'random', targets, parameters, draw, hit, ...fault } = definition;
  return {
    ...fault,
    schema: z.strictObject({ target: target().default(defaultTarget), ...parameters }),
    main: 'target',
    draw: (from, variant) => ({ target: from.pick('target', targets), ...draw?.(from, variant) }),
    inject(world, { target: word, ...rest }, from) {
      const members = resolve(world, String(word), from);
      return members.length === 0 ? null : hit(world as W, members, rest as Given<Shape>, from);
    },
  };
}

/** Defines a fault of one member. */
export function memberFault<
  Name extends string,
  W extends FaultWorld,
  Shape extends ZodRawShape = NoParameters,
>(definition: Targeted<Shape, W, MemberView> & Named<Name>): Defined<Name, keyof Shape, 'target'> {
  return membersFault<Name, W, Shape>({
    ...definition,
    hit: (world, members, parameters, draw) => definition.hit(world, members[0]!, parameters, draw),
  });
}

/** Combines several undo functions. */
export function together(undos: readonly (() => void)[]): () => void {
  return () => {
    for (const undo of undos) undo();
  };
}
