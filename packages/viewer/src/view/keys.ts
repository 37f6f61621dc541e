/** Keyboard commands; buttons of the same names do the same. */
import { useLayoutEffect } from 'preact/hooks';

export interface Actions {
  readonly move: (rows: number) => void;
  /** Jumps to the next or previous event of interest. */
  readonly jump: (direction: 1 | -1) => void;
  readonly violation: () => void;
  readonly goToEnd: (end: 'first' | 'last') => void;
  readonly filter: () => void;
  readonly toggleHighlight: () => void;
  readonly run: () => void;
  readonly help: () => void;
  readonly search: () => void;
}

/** The key bindings, as listed in the help. */
export const KEYS: readonly (readonly [keys: string, what: string])[] = [
  ['↓ →', 'next event'],
  ['↑ ←', 'previous event'],
  [
    'Page Down, Page Up',
    'twenty events forward or back; after a click in the panel, scroll the panel',
  ],
  ['n, p', 'next or previous event of interest, such as a fault or a crash'],
  ['v', 'the violation'],
  ['Home, End', 'first or last event'],
  ['f', 'show all events, those that the violation follows from, or only what mattered'],
  ['/', 'search; Enter goes to the next match, and Shift+Enter to the previous match'],
  ['c', 'toggle the highlighting of the causal past'],
  ['t', 'switch between the raw and the shrunk run'],
  ['?', 'this help'],
];

const PAGE = 20;

function bindingsOf(actions: Actions): Readonly<Record<string, () => unknown>> {
  const forward = () => actions.move(1);
  const back = () => actions.move(-1);
  return {
    ArrowDown: forward,
    ArrowRight: forward,
    ArrowUp: back,
    ArrowLeft: back,
    PageDown: () => actions.move(PAGE),
    PageUp: () => actions.move(-PAGE),
    Home: () => actions.goToEnd('first'),
    End: () => actions.goToEnd('last'),
    n: () => actions.jump(1),
    p: () => actions.jump(-1),
    v: actions.violation,
    f: actions.filter,
    c: actions.toggleHighlight,
    t: actions.run,
    '?': actions.help,
    '/': actions.search,
  };
}

/** Whether the focused element needs the key: to type text, or to scroll the panel. */
function isForTarget({ target, key }: KeyboardEvent): boolean {
  if (!(target instanceof Element)) return false;
  return target.matches('[type=search]') || (key.startsWith('Page') && !!target.closest('.panel'));
}

/** Handles the keys on the whole page. While the help is open, only its own key works. */
export function useKeys(actions: Actions, isHelpOpen: boolean): void {
  useLayoutEffect(() => {
    const bindings = bindingsOf(actions);
    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey || isForTarget(event)) return;
      if (isHelpOpen && event.key !== '?') return;
      const action = bindings[event.key];
      if (action === undefined) return;
      event.preventDefault();
      action();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, [actions, isHelpOpen]);
}
