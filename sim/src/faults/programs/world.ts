/**
 * The actions that only machines with programs have: a kernel, a wall clock, connections and DNS.
 */
import type { MemberId } from 'seedraft/core';
import type { Fault, FaultWorld } from '../../engine/fault.ts';
import { OwnMistake } from '../../engine/stop-reason.ts';
import type { Micros } from '../../time/clock.ts';

/** The ends of a connection that receive a reset. The client is the one that connected. */
export type ResetSide = 'both' | 'client' | 'server' | 'none';

export interface OpenConnection {
  readonly client: { readonly name: string };
  readonly server: { readonly name: string };
  readonly port: number;
  /** Drops all its segments. Once that is undone, a segment is answered with a reset. */
  cut(reset: ResetSide): () => void;
}

/** What happens to lookups of a name. */
export interface DnsFault {
  readonly delay?: Micros;
  readonly code?: 'EAI_AGAIN' | 'ENOTFOUND';
}

export interface ProgramFaultWorld extends FaultWorld {
  /** Runs nothing of the program, while its kernel goes on. */
  hang(id: MemberId): () => void;
  wallClockStep(id: MemberId, by: Micros): void;
  /** The working connections between this machine and others. */
  connectionsOf(id: MemberId): readonly OpenConnection[];
  disturbDns(id: MemberId, fault: DnsFault): () => void;
}

/** Makes a fault refuse any system but programs. */
export function onlyForPrograms(fault: Fault): Fault {
  return {
    ...fault,
    inject(world, parameters, draw) {
      if ('hang' in world) return fault.inject(world, parameters, draw);
      throw new OwnMistake(
        `the fault ${fault.name} needs a config with programs; remove it from the scenario`,
      );
    },
  };
}
