/** Tells the calls of users' code from those that Node, a test runner or the simulator makes. */
import { packageAround, whose } from '../../../packages/basics/src/index.ts';
import { callingFiles } from './host-objects.ts';

/**
 * What runs below these files loads a module, formats a stack trace, prints, or handles an uncaught
 * error.
 */
const FOR_THE_PROCESS =
  /^node:internal\/(modules|source_map|assert|console|process\/(execution|promises|warning))|\.pnp\.\w+$|[\\/]jest-runtime[\\/]/;
const TEST_RUNNER = /^(vite|vitest|@vitest\/.*|jest-.*|@jest\/.*)$/;
const MAX_FRAMES = 200;

export function isCalledByUser(guard: object): boolean {
  const all = callingFiles(guard, MAX_FRAMES);
  if (all === null) return false;
  const simulator = all.findIndex((file) => whose(file) === 'seedraft');
  const files = simulator < 0 ? all : all.slice(0, simulator);
  if (files.some((file) => FOR_THE_PROCESS.test(file))) return false;

  const others = files.filter((file) => whose(file) !== 'node');
  // Node alone calls it if it goes on with work that the user's code has begun.
  if (others.length === 0) return simulator < 0;
  return others.some((file) => !TEST_RUNNER.test(packageAround(file) ?? ''));
}
