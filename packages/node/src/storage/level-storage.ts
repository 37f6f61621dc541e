/** Adapts the store's LevelDB engine to `Storage`. */
import type { MachineIdentity } from '../../../replica/src/index.ts';
import {
  beginJoin,
  createDirectory,
  openDirectory,
  type StoreThresholds,
} from '../../../store/src/level/index.ts';
import { openFor } from './directory-machine.ts';
import type { Storage } from './storage.ts';

export function levelStorage(
  directory: string,
  durability: 'default' | 'paranoid',
  state: 'memory' | 'disk',
  machine: MachineIdentity,
  thresholds?: StoreThresholds,
): Storage {
  return {
    open: (events, onFailure) =>
      openFor(machine, directory, () =>
        openDirectory({ directory, durability, state, thresholds, events, onFailure }),
      ),
    beginJoin: (identity, over) => beginJoin(directory, identity, undefined, over),
    create: (identity, configuration) => createDirectory(directory, identity, configuration),
  };
}
