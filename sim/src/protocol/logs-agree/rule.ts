/** The built-in rule `logsAgree`: all members commit the same entries, and never change them. */
import { UserMistake } from '../../engine/stop-reason.ts';
import {
  NOTHING_TO_CHECK,
  type ProtocolMemberView,
  type ProtocolRule,
  type ProtocolWatcher,
} from '../protocol.ts';
import { Committed } from './committed.ts';
import { type Log, LogReader } from './reader.ts';

/**
 * Creates the rule that all members commit the same entry at an index, and never change it.
 * `committed` returns the committed entries of a running member: as a list, in which holes are
 * skipped, as a Map or an object by index, or as `{ entries, first, last }`. Entries are compared
 * by value, and a log may become shorter. Give a `name` to check several logs.
 */
export function logsAgree<S>(
  committed: (state: S, member: ProtocolMemberView<S>) => Log,
  name = 'agreement',
): ProtocolRule<S> {
  return {
    name,
    definition: 'All members commit the same entry at an index, and none changes it.',
    builtIn: 'logsAgree',
    watch(): ProtocolWatcher<S> {
      if (typeof committed !== 'function') {
        throw new UserMistake(
          'logsAgree needs a function that returns the committed entries: logsAgree((state) => state.log.slice(0, state.commit))',
        );
      }
      const all = new Committed(name);
      const readers = new Map<string, LogReader>();
      return {
        check({ members }, event) {
          if (event.type === 'crash') readers.get(event.member)?.close();
          if (event.type !== 'step') return NOTHING_TO_CHECK;

          const { member } = event;
          let reader = readers.get(member);
          if (reader === undefined) {
            reader = new LogReader(member, all);
            readers.set(member, reader);
          }
          let at = 0;
          while (members[at]!.name !== member) at += 1;
          const view = members[at]!;
          return reader.afterStep(committed(view.state as S, view)) || NOTHING_TO_CHECK;
        },
        finish() {
          for (const reader of readers.values()) reader.close();
        },
      };
    },
  };
}
