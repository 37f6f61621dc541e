/**
 * The fuzzer picks these faults only when it tests programs (Node services on simulated hosts). A
 * scenario for a Raft cluster may still list `wall-clock-step` explicitly.
 */
import type { Fault } from '../../engine/fault.ts';
import { wallClockStep } from '../wall-clock-step.ts';
import { commitCut } from './commit-cut.ts';
import { connectionDrop, connectionReset } from './connection.ts';
import { crashAgain } from './crash-again.ts';
import { crashInWrite } from './crash-in-write.ts';
import { dnsFailure, dnsSlow } from './dns.ts';
import { electionCut } from './election-cut.ts';
import { failover } from './failover.ts';
import { hang } from './hang.ts';
import { rollingRestart } from './rolling-restart.ts';
import { trafficCut } from './traffic-cut.ts';
import { onlyForPrograms } from './world.ts';

export const PROGRAM_FAULTS: readonly Fault[] = [
  hang,
  crashInWrite,
  wallClockStep,
  connectionReset,
  connectionDrop,
  trafficCut,
  dnsSlow,
  dnsFailure,
  commitCut,
  failover,
  electionCut,
  crashAgain,
  rollingRestart,
].map((fault) => (fault === wallClockStep ? fault : onlyForPrograms(fault)));
