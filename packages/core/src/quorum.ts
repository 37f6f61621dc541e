/**
 * Quorums: their size, and the value on which one agrees (Figure 2, "majority"; dissertation 4.3
 * for joint consensus). Invariant: any two quorums of one voter set share a member. The tests
 * compare this with a slow, simple implementation.
 */

/**
 * There are few voters, so insertion sort into a reused buffer is faster than any allocation. A
 * plain array, since values read from a Float64Array are boxed doubles, and so would be commitIndex
 * and everything copied from it.
 */
const scratch: number[] = new Array<number>(256).fill(0);

/** The smallest majority. */
export function quorumSize(voters: number): number {
  return (voters >> 1) + 1;
}

/**
 * The buffer in which the values of a voter set are collected before `quorumValue` reads them.
 * Valid until the next step.
 */
export function quorumScratch(): number[] {
  return scratch;
}

/**
 * The largest value that a majority of the first `count` collected values reaches. For an empty set
 * it is Infinity, so that the minimum over both halves of a joint configuration needs no special
 * case.
 */
export function quorumValue(count: number): number {
  if (count === 0) return Infinity;
  for (let i = 1; i < count; i += 1) {
    const value = scratch[i]!;
    let j = i - 1;
    while (j >= 0 && scratch[j]! > value) {
      scratch[j + 1] = scratch[j]!;
      j -= 1;
    }
    scratch[j + 1] = value;
  }
  return scratch[count - quorumSize(count)]!;
}

/** Whether a majority of `voters` has granted. Others never count. */
export function hasMajority(voters: readonly number[], granted: readonly number[]): boolean {
  if (voters.length === 0) return true;
  let count = 0;
  for (const voter of voters) if (granted.includes(voter)) count += 1;
  return count >= quorumSize(voters.length);
}
