/** Who has loaded seedraft's modules in this thread. */
import type { OwnCode } from '../../programs/src/index.ts';

/** Undefined if it was Node. */
export let ownCode: OwnCode | undefined;

export function setOwnCode(code: OwnCode): void {
  ownCode = code;
}

/** Whether Node was told to find or load modules in another way. */
export function hasLoader(): boolean {
  const options = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');
  return /(--(import|(experimental-)?loader|conditions)|(^| )-C)\b/.test(options);
}
