/** Keyboard commands; buttons of the same names do the same. */
import { useLayoutEffect } from 'preact/hooks';

export interface Doing {
  readonly move: (rows: number) => void;
  /** To the next or the previous interesting event. */
  readonly leap: (direction: 1 | -1) => void;
  readonly violation: () => void;
  readonly ends: (end: 'first' | 'last') => void;
  readonly filter: () => void;
  readonly light: () => void;
  readonly run: () => void;
  readonly help: () => void;
  readonly close: () => void;
}

/** For the help page. */
export const KEYS: readonly (readonly [keys: string, what: string])[] = [
  ['↓ →', 'next event'],
  ['↑ ←', 'event before'],
  ['Page Down, Page Up', 'twenty events on, or back'],
  ['n, p', 'next, or previous, event of interest: faults, crashes, whatever changed course'],
  ['v', 'the violation'],
  ['Home, End', 'first, or last, event'],
  ['f', 'show all events, those that the violation follows from, or only what mattered'],
  ['c', 'light up the causal past of the violation, or not'],
  ['t', 'the other run: raw, or shrunk'],
  ['?', 'this page'],
];

const PAGE = 20;

function actionsOf(doing: Doing): Readonly<Record<string, () => unknown>> {
  const forth = () => doing.move(1);
  const back = () => doing.move(-1);
  return {
    ArrowDown: forth,
    ArrowRight: forth,
    ArrowUp: back,
    ArrowLeft: back,
    PageDown: () => doing.move(PAGE),
    PageUp: () => doing.move(-PAGE),
    Home: () => doing.ends('first'),
    End: () => doing.ends('last'),
    n: () => doing.leap(1),
    p: () => doing.leap(-1),
    v: doing.violation,
    f: doing.filter,
    c: doing.light,
    t: doing.run,
    '?': doing.help,
    Escape: doing.close,
  };
}

/**
 * Everywhere on the page: what a focused control would do with these keys is what they do anyway.
 */
export function useKeys(doing: Doing): void {
  useLayoutEffect(() => {
    const actions = actionsOf(doing);
    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      const action = actions[event.key];
      if (action === undefined) return;
      event.preventDefault();
      action();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, [doing]);
}
