import type { RunResult } from '../../engine/result.ts';
import type { Observer } from '../../plan/observer.ts';
import type { ChoiceLog } from '../../time/choices.ts';
import type { Diagnosis, Recording } from '../format/recording.ts';
import type { MachineLog } from './machine-log.ts';
import type { Terms } from './terms.ts';

export type Watch = (world: { readonly choices: Pick<ChoiceLog, 'events'> }) => readonly Observer[];

/** What a diagnosis is made from. */
export interface Evidence {
  readonly result: RunResult;
  readonly recording: Recording;
  readonly terms: Terms;
  /** Who wrote the machine or the protocol. */
  readonly system: 'store' | 'class' | 'definition' | 'protocol';
  readonly machines: MachineLog;
  /** Runs the plan once more with these observers. */
  again(watch: Watch): void;
}

/** The fields of a diagnosis that differ from those of a plain violation. */
export type Findings = Partial<Diagnosis>;
