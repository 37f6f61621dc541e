import { MemberStopped } from '../../../../replica/src/index.ts';

/** A broken invariant stops the member. Any other error would count as a failure of the handler. */
export function assertInvariant(holds: boolean, invariant: string): asserts holds {
  if (holds) return;
  throw new MemberStopped(
    'INVARIANT_BROKEN',
    `An internal invariant of tables is broken: ${invariant}. Restart the member, keep the report file, and report this as a bug of seedraft.`,
  );
}
