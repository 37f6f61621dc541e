/**
 * A turn, as in the production node (`Driver.turn`): inputs that arrived since the last turn are
 * handled together. Disk completions come first, then messages of peers. Each is a separate step,
 * unless the member evaluates the commands in them together (`Replica.receiveTogether`).
 * Then all requests follow in one call (`Replica.requestAll`), so that their commands share one
 * write and one message to each follower. The tick comes last, if it is due. Inputs of the same
 * kind keep their order. The node's group commit only delays requests, as the network does here.
 */
import { EventKind } from '../time/choices.ts';

/** An input that waits for a member. */
export interface Waiting {
  readonly kind: number;
  readonly a: number;
  readonly ordinal: number;
  readonly item: unknown;
}

/** Whether the sender waits for an answer. */
export function isRequest(kind: number): boolean {
  return kind === EventKind.ClientRequest || kind === EventKind.Operator;
}

/** Whether it comes from a peer's connection. */
export function isMessage(kind: number): boolean {
  return (
    kind === EventKind.Deliver ||
    kind === EventKind.Arriving ||
    kind === EventKind.Campaign ||
    kind === EventKind.Stop ||
    kind === EventKind.PeerDown
  );
}

function rankOf(kind: number): number {
  if (kind === EventKind.Tick) return 3;
  if (isRequest(kind)) return 2;
  return isMessage(kind) ? 1 : 0;
}

/** Sorts inputs into a turn's order, in place. */
export function sortForTurn(inputs: Waiting[]): void {
  const arrived = inputs.slice();
  let at = 0;
  for (let rank = 0; at < arrived.length; rank += 1) {
    for (let n = 0; n < arrived.length; n += 1) {
      if (rankOf(arrived[n]!.kind) === rank) inputs[at++] = arrived[n]!;
    }
  }
}

/** The requests, or the messages, that begin at `from` in sorted inputs. */
export function groupFrom(inputs: readonly Waiting[], from: number, limit: number): Waiting[] {
  const rank = rankOf(inputs[from]!.kind);
  let to = from;
  while (to < limit && rankOf(inputs[to]!.kind) === rank) to += 1;
  return inputs.slice(from, to);
}
