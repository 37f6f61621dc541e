/**
 * Routes for tests and demonstrations, which disconnect a member from the others while its ports
 * continue to answer.
 */
import type { TestingControls } from '../../../api/src/index.ts';
import type { RunningNode } from '../../../node/src/index.ts';

/** `node` returns null while there is no member. */
export function testingControls(node: () => RunningNode | null): TestingControls {
  let isUp = true;
  const setUp = async (up: boolean): Promise<void> => {
    isUp = up;
    node()?.setIsolated(!up);
  };
  return { stop: () => setUp(false), start: () => setUp(true), isUp: () => isUp };
}
