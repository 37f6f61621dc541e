/**
 * Loads the test protocols at run time, since they are not compiled together with the soak scripts.
 */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { ProtocolConfig } from 'seedraft';
import type { Protocol } from '../../sim/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { PAXOS_MISTAKES, paxosWith } from './paxos-mistakes.ts';

export interface Subject {
  readonly name: string;
  readonly mistakes: readonly string[];
  create(mistake?: string): Promise<Protocol>;
}

interface Entry {
  readonly name: string;
  readonly mistakes: object;
  create(mistake?: string): Protocol;
}

export async function loadProtocols(): Promise<Subject[]> {
  const outfile = path.join(ROOT, 'test/dist/protocol-catalog.mjs');
  const entryPoints = [path.join(ROOT, 'test/sim/protocols/catalog.ts')];
  await build({ entryPoints, outfile, bundle: true, format: 'esm', packages: 'external' });
  const { default: entries } = (await import(pathToFileURL(outfile).href)) as { default: Entry[] };
  return [
    ...entries.map(({ name, mistakes, create }) => ({
      name,
      mistakes: Object.keys(mistakes),
      create: (mistake?: string) => Promise.resolve(create(mistake)),
    })),
    {
      name: 'Multi-Paxos',
      mistakes: Object.keys(PAXOS_MISTAKES),
      create: async (mistake) => ((await paxosWith(mistake)) as ProtocolConfig).protocol,
    },
  ];
}
