/** Adapts the store's LevelDB engine to `Storage`. */
import { beginJoin, createDirectory, openDirectory } from 'seedraft/store/level';
import type { Storage } from './storage.ts';

export function levelStorage(
  directory: string,
  durability: 'default' | 'paranoid',
  state: 'memory' | 'disk',
): Storage {
  return {
    open: (events, onFailure) => openDirectory({ directory, durability, state, events, onFailure }),
    beginJoin: (identity, over) => beginJoin(directory, identity, undefined, over),
    create: (identity, configuration) => createDirectory(directory, identity, configuration),
  };
}
