// This file store lets each device leave folders out of its sync. With the bug, moving a folder
// leaves the exclusions of its subfolders at their old paths, so devices download them again.
// The report is https://github.com/owncloud/client/issues/5224.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Entry = { kind: 'folder' } | { kind: 'file'; size: number };

const MAX_PATH = 255;
const path = z
  .string()
  .max(MAX_PATH)
  .regex(/^(\/[\w.-]+)+$/);
const deviceId = z.uuid();
const parentOf = (path: string) => path.slice(0, path.lastIndexOf('/'));
const isWithin = (path: string, top: string) => path === top || path.startsWith(`${top}/`);

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'file-sync',
    state: () => ({
      // The root has the empty path.
      entries: table<string, Entry>().set('', { kind: 'folder' }),
      devices: table<string, { name: string; excluded: string[] }>(),
    }),
    commands: {
      linkDevice: {
        input: z.object({ name: z.string().min(1).max(60) }),
        run({ devices }, { name }) {
          const deviceId = crypto.randomUUID();
          devices.set(deviceId, { name, excluded: [] });
          return { deviceId };
        },
      },
      unlinkDevice: { input: deviceId, run: ({ devices }, id) => devices.delete(id) },
      makeFolder: {
        input: z.object({ path }),
        run({ entries }, { path }) {
          if (entries.has(path)) return reject('EXISTS');
          if (entries.get(parentOf(path))?.kind !== 'folder') return reject('NO_PARENT');
          entries.set(path, { kind: 'folder' });
        },
      },
      upload: {
        input: z.object({ path, size: z.int().nonnegative() }),
        run({ entries }, { path, size }) {
          if (entries.get(path)?.kind === 'folder') return reject('IS_FOLDER');
          if (entries.get(parentOf(path))?.kind !== 'folder') return reject('NO_PARENT');
          entries.set(path, { kind: 'file', size });
        },
      },
      select: {
        input: z.object({ deviceId, path, isSynced: z.boolean() }),
        run({ entries, devices }, { deviceId, path, isSynced }) {
          const device = devices.get(deviceId);
          if (!device) return reject('NO_DEVICE');
          if (entries.get(path)?.kind !== 'folder') return reject('NO_FOLDER');
          device.excluded = device.excluded.filter((other) => !isWithin(other, path));
          if (!isSynced) device.excluded.push(path);
        },
      },
      move: {
        input: z.object({ from: path, to: path }),
        run({ entries, devices }, { from, to }) {
          if (!entries.has(from)) return reject('NOT_FOUND');
          if (entries.has(to) || isWithin(to, from)) return reject('BAD_TARGET');
          if (entries.get(parentOf(to))?.kind !== 'folder') return reject('NO_PARENT');
          const moved = (old: string) => to + old.slice(from.length);
          for (const old of [from, ...entries.keys({ prefix: `${from}/` })]) {
            if (moved(old).length > MAX_PATH) return reject('PATH_TOO_LONG');
            entries.set(moved(old), { ...entries.get(old)! });
            entries.delete(old);
          }
          const follows = (old: string) => (hasBug ? old === from : isWithin(old, from));
          for (const device of devices.values()) {
            device.excluded = device.excluded.map((old) => (follows(old) ? moved(old) : old));
          }
        },
      },
      remove: {
        input: z.object({ path }),
        run({ entries, devices }, { path }) {
          if (!entries.delete(path)) return reject('NOT_FOUND');
          for (const inner of entries.keys({ prefix: `${path}/` })) entries.delete(inner);
          for (const device of devices.values()) {
            device.excluded = device.excluded.filter((other) => !isWithin(other, path));
          }
        },
      },
    },
    queries: {
      stat: { input: path, run: ({ entries }, path) => entries.get(path) },
      manifest: {
        input: deviceId,
        run({ entries, devices }, id) {
          const device = devices.get(id);
          if (!device) return reject('NO_DEVICE');
          const paths = [...entries.keys({ prefix: '/' })];
          return paths.filter((path) => !device.excluded.some((top) => isWithin(path, top)));
        },
      },
    },
    invariants: {
      'every entry is in a folder': ({ entries }) =>
        [...entries.keys()].every((path) => entries.get(parentOf(path))?.kind === 'folder'),
      'every exclusion names a folder': ({ entries, devices }) =>
        [...devices.values()].every(({ excluded }) =>
          excluded.every((path) => entries.get(path)?.kind === 'folder'),
        ),
    },
  });
