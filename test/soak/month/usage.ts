/** Records what one member uses over time, and how often its LevelDB compacts the rows. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { MemberMetrics } from '../../tools/members/parent.ts';
import { isGrowing, measureGrowth, NOISE_BYTES } from '../growth.ts';
import { megabytes } from '../report.ts';

interface Sample {
  readonly seconds: number;
  readonly disk: number;
  readonly memory: number;
  readonly files: number;
}

const MEASURES = {
  disk: { noise: NOISE_BYTES, show: (bytes: number): string => `${megabytes(bytes)} MB` },
  memory: { noise: NOISE_BYTES, show: (bytes: number): string => `${megabytes(bytes)} MB` },
  files: { noise: 8, show: (count: number): string => count.toFixed(0) },
};

export class Usage {
  readonly samples: Sample[] = [];
  /** The compactions of the rows, by the level that they began in. */
  readonly compactions: number[] = [0, 0];
  readonly #directory: string;
  /** The length of each LOG that was read, by its first line. Each opening begins a new LOG. */
  readonly #read = new Map<string, number>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  note(seconds: number, { metrics, descriptors }: MemberMetrics): void {
    const [disk, memory] = [metrics.store.diskBytes, metrics.process.residentBytes];
    this.samples.push({ seconds, disk, memory, files: descriptors });
    for (const name of readdirSync(this.#directory))
      if (name.startsWith('rows-')) this.#countCompactions(path.join(this.#directory, name, 'LOG'));
  }

  /** Describes the means of the samples since that time. */
  describe(since: number): string {
    const samples = this.samples.filter(({ seconds }) => seconds >= since);
    if (samples.length === 0) return 'no sample';
    const means = Object.entries(MEASURES).map(([name, { show }]) => {
      const sum = samples.reduce((total, sample) => total + sample[name as keyof Sample], 0);
      return `${name} ${show(sum / samples.length)}`;
    });
    return `${means.join(', ')}, compactions ${this.compactions.join('/')}`;
  }

  /** Names the measures that have not levelled off since that time. */
  growing(since: number): string[] {
    const samples = this.samples.filter(({ seconds }) => seconds >= since);
    return Object.entries(MEASURES).flatMap(([name, { noise, show }]) => {
      const growth = measureGrowth(samples.map((sample) => sample[name as keyof Sample]));
      if (!isGrowing(growth, noise)) return [];
      return [`${name} grows, from ${show(growth[0])} to ${show(growth[1])} on average`];
    });
  }

  #countCompactions(file: string): void {
    let text: string;
    try {
      text = readFileSync(file, 'latin1');
    } catch {
      // The member is creating or deleting this database.
      return;
    }
    const [firstLine, end] = [text.slice(0, text.indexOf('\n') + 1), text.lastIndexOf('\n') + 1];
    // A substring would keep the whole text in memory.
    const id = Buffer.from(firstLine).toString();
    for (const [, level] of text.slice(this.#read.get(id), end).matchAll(/Compacting \d+@(\d)/g))
      this.compactions[Number(level)] = (this.compactions[Number(level)] ?? 0) + 1;
    this.#read.set(id, end);
  }
}
