/** Helpers for defining faults. */
import type { ZodRawShape, ZodType } from 'zod';
import { z } from 'zod';
import type { Fault, FaultWorld, Injected } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Draw } from '../time/random.ts';
import { resolveOne, target } from './target.ts';

/** Defines a fault; the schema determines the type of its parameters. */
export function defineFault<Schema extends ZodType, W extends FaultWorld>(
  fault: Fault<z.output<Schema>, W> & { readonly schema: Schema },
): Fault {
  return fault as unknown as Fault;
}

interface MemberFault<Shape extends ZodRawShape, W extends FaultWorld>
  extends Omit<Fault, 'schema' | 'main' | 'draw' | 'inject'> {
  /** Targets for random faults. */
  readonly targets: readonly string[];
  /** Parameters besides the target. */
  readonly parameters?: Shape;
  draw?(draw: Draw, variant?: string): z.output<z.ZodObject<Shape>>;
  /** Injects the fault. Returns null if it cannot be applied to this member now. */
  hit(
    world: W,
    member: MemberView,
    parameters: z.output<z.ZodObject<Shape>>,
    draw: Draw,
  ): Injected | null;
}

/** Defines a fault of one member. */
export function memberFault<Shape extends ZodRawShape, W extends FaultWorld>(
  definition: MemberFault<Shape, W>,
): Fault {
  const { targets, parameters, draw, hit, ...fault } = definition;
  return defineFault({
    ...fault,
    schema: z.strictObject({ target: target().default('random'), ...parameters }),
    main: 'target',
    draw: (from, variant) => ({ target: from.pick('target', targets), ...draw?.(from, variant) }),
    inject(world: W, { target: word, ...rest }, from) {
      const member = resolveOne(world, String(word), from);
      return member && hit(world, member, rest as z.output<z.ZodObject<Shape>>, from);
    },
  });
}

/** Combines several undo functions. */
export function together(undos: readonly (() => void)[]): () => void {
  return () => {
    for (const undo of undos) undo();
  };
}
