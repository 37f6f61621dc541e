/** Takes an operator's order to accept a corrupt or disputed state as it is. */
import { existsSync, rmSync } from 'node:fs';
import path from 'node:path';
import type { Replica } from '../../../replica/src/index.ts';
import type { NodeEnvironment } from '../node-environment.ts';

/** A file is the order, so that it also reaches a member that has no client port. */
export function acceptFileOf({ options }: NodeEnvironment): string {
  return path.resolve(options.directory, 'accept-state');
}

/** Returns a function that looks for the order. Call it whenever the problems are listed. */
export function watchAcceptOrder(environment: NodeEnvironment, replica: Replica): () => void {
  const file = acceptFileOf(environment);
  let isReported = false;
  return () => {
    const isWrong = replica.whyWrong !== null;
    // A file that was there before the report cannot be an answer to it.
    if (isWrong && takeFile(file) && isReported) environment.inbox.acceptState();
    isReported = isWrong;
  };
}

/** Deletes the file, and returns whether that was done. */
function takeFile(file: string): boolean {
  try {
    if (!existsSync(file)) return false;
    rmSync(file);
    return true;
  } catch {
    // An order that cannot be deleted would be carried out again at every later report.
    return false;
  }
}
