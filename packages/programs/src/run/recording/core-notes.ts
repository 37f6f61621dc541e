/**
 * Records the terms and logs of the cores that programs drive, and their steps that explain most.
 */

import { changeOf, type StateLog, wholeState } from '../../../../../sim/src/index.ts';
import type { Effects, Message, Raft } from '../../../../core/src/index.ts';
import type { DriversObserver } from '../drivers.ts';
import type { Host } from '../host.ts';
import type { Journal } from './journal.ts';

/** A host has one lane in a report, which shows the first core of its program. */
export function coreNotes(states: StateLog, journal: Journal): DriversObserver {
  return {
    onBoot(host, raft) {
      journal.add(
        'raft',
        host.name,
        `${host.name} starts member ${raft.id} with ${stateText(raft)}`,
      );
      if (host.driven === null) states.note(host.name, wholeState(host, raft));
    },
    onStep(host, raft, message, effects) {
      for (const line of linesOf(host, raft, message, effects))
        journal.add('raft', host.name, line);
      if (host.driven?.raft === raft)
        states.note(host.name, changeOf(states.known(host.name), host, raft, effects.persist));
    },
  };
}

function stateText({ currentTerm, votedFor, log }: Raft): string {
  const vote = votedFor === 0 ? 'no vote' : `a vote for member ${votedFor}`;
  return `term ${currentTerm}, ${vote} and a log up to ${log.lastIndex}@${log.lastTerm}`;
}

function* linesOf(
  { name }: Host,
  raft: Raft,
  message: Message,
  { persist, events }: Effects,
): Generator<string> {
  if (message.type === 'Persisted' || message.type === 'PersistFailed')
    yield `${name} steps ${message.type} for write ${message.seq}`;
  if (message.type === 'Compact')
    yield `${name} steps Compact up to ${message.snapshot.lastIncludedIndex}`;
  for (const event of events) {
    if (event.type === 'BecameRole') yield `${name} becomes ${event.role} in term ${event.term}`;
    if (event.type === 'SnapshotNeeded') yield `${name} gets SnapshotNeeded`;
  }
  if (persist === null) return;
  const cut = persist.truncateFrom > 0 ? `truncateFrom ${persist.truncateFrom}, ` : '';
  yield `${name} gets write ${persist.seq}: ${persist.snapshot ? 'a snapshot, ' : ''}${cut}${stateText(raft)}`;
}
