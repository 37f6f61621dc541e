import type { StateMachine } from '../../../../packages/replica/src/index.ts';
import type { RunResult } from '../../engine/result.ts';
import type { Observer } from '../../plan/observer.ts';
import type { ChoiceLog } from '../../time/choices.ts';
import type { Diagnosis, Recording } from '../format/recording.ts';
import type { Inspector } from './inspector.ts';
import type { MachineLog } from './machine-log.ts';
import type { ProtocolLog } from './protocol-log.ts';

export type Watch = (world: { readonly choices: Pick<ChoiceLog, 'events'> }) => readonly Observer[];

/** What a diagnosis is made from. */
export interface Evidence {
  readonly result: RunResult;
  readonly recording: Recording;
  /** Whether the finding disappears when the run is repeated without clock skew. */
  readonly needsSkew: boolean;
  /** The built-in key-value store, or what the user wrote. Programs count as a protocol. */
  readonly system: 'store' | 'class' | 'definition' | 'protocol';
  readonly inspector: Inspector;
  /** Creates another instance of a user's class. Null for other systems. */
  readonly create: (() => StateMachine) | null;
  readonly machines: MachineLog;
  readonly protocol: ProtocolLog;
  /** Runs the plan once more with these observers. */
  again(watch: Watch): void;
}

export type DiagnosisStep = Diagnosis['steps'][number];

/** What a diagnosis adds to the rule's own message. */
export interface Findings extends Partial<Diagnosis> {
  /** A guess, which becomes the last of the details. */
  readonly likelyCause?: string;
}
