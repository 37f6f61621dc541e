/** Keys and legend. */

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { RecordingHeader } from '../../../../sim/src/index.ts';
import { hasTerms, termHue, userHue } from './format.ts';
import { KEYS } from './keys.ts';

type Legends = readonly (readonly [classes: string, what: string])[];

const LINES: Legends = [
  ['arrow append', 'AppendEntries with entries'],
  ['arrow append reply', 'its answer (answers are dashed)'],
  ['arrow beat', 'a heartbeat'],
  ['arrow vote', 'RequestVote, PreVote'],
  ['arrow snapshot', 'InstallSnapshot'],
  ['arrow client', 'a client’s request, and the answer'],
  ['arrow other', 'any other message between members'],
  ['arrow append lost', 'a message that was lost'],
];

const BANDS: Legends = [
  ['leader', 'leader'],
  ['candidate', 'candidate, pre-candidate'],
  ['follower', 'follower'],
  ['down', 'down, or gone for good'],
  ['paused', 'paused'],
];

const USER_BANDS: Legends = [
  ['leader', 'leader, according to the protocol’s leads()'],
  ['follower', 'up'],
  ['down', 'down'],
  ['paused', 'paused'],
];

function userLines(types: readonly string[]): Legends {
  return [
    ...types.map((type, index) => [`arrow ${userHue(index)}`, type] as const),
    ['arrow client', 'a client’s request, and the answer'],
    ['arrow append lost', 'a message that was lost'],
  ];
}

const RAFT = `Changes of role or term and log truncations count as events of interest. Bands and entries are coloured by term. In a log, the heavy line marks the
member's commit index; a striped entry is not yet known to be durable.`;

export function Help(props: { readonly header: RecordingHeader; readonly onClose: () => void }) {
  const { header, onClose } = props;
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current!.showModal(), []);
  // Only a click on the backdrop has the dialog itself as its target.
  const onClick = ({ target }: MouseEvent) => target === dialog.current && onClose();
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: Escape does the same.
    <dialog ref={dialog} aria-label="Keys and legend" onClose={onClose} onClick={onClick}>
      <div class="help">
        <button type="button" class="close" aria-label="Close" onClick={onClose}>
          ×
        </button>
        <h2>Keys</h2>
        <dl>
          {KEYS.map(([keys, what]) => (
            <div key={keys}>
              <dt>
                <kbd>{keys}</kbd>
              </dt>
              <dd>{what}</dd>
            </div>
          ))}
        </dl>
        <h2>Legend</h2>
        <Legend header={header} />
        <p>
          Time runs downwards, one row per event. Bars left of the lanes are faults; bars in the
          clients’ lanes are operations. Click an operation to see all its attempts in the panel.{' '}
          {header.protocol === undefined && RAFT}
        </p>
      </div>
    </dialog>
  );
}

function Legend({ header }: { readonly header: RecordingHeader }) {
  const { protocol } = header;
  const lines = protocol === undefined ? LINES : userLines(protocol.messages);
  const bands = hasTerms(header) ? BANDS : USER_BANDS;
  return (
    <div class="legend">
      <ul>
        {lines.map(([classes, what]) => (
          <li key={what}>
            <svg width="46" height="14" aria-hidden="true" class="lanes">
              <g class={classes} style={{ '--hue': `var(--${classes.split(' ')[1]})` }}>
                <path class="line" d="M2 7L38 7" />
                {classes.includes('lost') ? (
                  <path class="cross" d="M34 2L43 12M34 12L43 2" />
                ) : (
                  <path class="head" d="M44 7L37 4L37 10Z" />
                )}
              </g>
            </svg>
            {what}
          </li>
        ))}
      </ul>
      <ul>
        {bands.map(([role, what]) => (
          <li key={role}>
            <svg width="46" height="14" aria-hidden="true" class="lanes">
              <rect
                class={`band ${role}`}
                fill={termHue(3)}
                x="2"
                y="1"
                width="42"
                height="12"
                rx="3"
              />
              {(role === 'candidate' || role === 'paused') && (
                <rect
                  class="over"
                  x="2"
                  y="1"
                  width="42"
                  height="12"
                  rx="3"
                  fill={`url(#${role})`}
                />
              )}
            </svg>
            {what}
          </li>
        ))}
        <li>
          <span class="star">★</span> where the rule was broken
        </li>
      </ul>
    </div>
  );
}
