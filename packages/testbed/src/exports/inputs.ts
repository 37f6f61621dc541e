/** Values that meet a schema's constraints. `dev` imports them without loading the simulator. */

export {
  type NumberConstraints,
  numberPool,
  type StringConstraints,
  stringDomain,
  stringPool,
} from '../machine/inputs/pools.ts';
