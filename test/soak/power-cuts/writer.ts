/** The program whose calls are recorded. It prints each write when it begins, and when it ends. */
import { writeSync } from 'node:fs';
import { drawFrom } from '../draw.ts';
import { KEYS, openSubject, type Place, valueOfVersion } from './subjects.ts';

export interface Load extends Place {
  readonly firstVersion: number;
  readonly writes: number;
}

export type Printed =
  | { readonly event: 'opened' }
  | { readonly event: 'began' | 'acknowledged'; readonly key: string; readonly version: number };

const WRITERS = 3;

const load = JSON.parse(process.argv[2]!) as Load;
const print = (printed: Printed) => writeSync(1, JSON.stringify(printed));
const draw = drawFrom(load.firstVersion);
const subject = await openSubject(load, () => {});
print({ event: 'opened' });

let nextVersion = load.firstVersion;

/** Each writer has its own keys, so that the writes of a key never overlap. */
async function keepWriting(writer: number): Promise<void> {
  while (nextVersion < load.firstVersion + load.writes) {
    const key = KEYS[draw(KEYS.length / WRITERS) * WRITERS + writer]!;
    const version = nextVersion++;
    print({ event: 'began', key, version });
    await subject.write(key, valueOfVersion(load.subject, version));
    print({ event: 'acknowledged', key, version });
  }
}

await Promise.all(Array.from({ length: WRITERS }, (_, writer) => keepWriting(writer)));
await subject.close();
