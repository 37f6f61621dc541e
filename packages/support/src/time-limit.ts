/** The time limit for the user's code in commands. */
export { timeLimit } from '../../node/src/runtime/time-limit.ts';

/** For `migrate` and the indexes, in ms. By default a member allows a twentieth of it for a row. */
export const ROW_TIMEOUT = 5000;
