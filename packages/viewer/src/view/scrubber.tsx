/**
 * The scrubber: the whole run with faults above, leaders below, the violation, and the selected
 * event, which can be dragged.
 */
import type { ComponentChildren, TargetedInputEvent } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Position, RunModel } from '../model/run-model.ts';
import { eventLabel, namesWidth, px, roleText, termHue, timeText } from './format.ts';
import type { Actions } from './keys.ts';

const BAND = 9;
const FAULT = 4;

interface Props {
  readonly model: RunModel;
  readonly position: Position;
  readonly actions: Actions;
  readonly onSelect: (position: Position) => void;
}

export function Scrubber({ model, position, actions, onSelect }: Props) {
  const { events, run, violation } = model;
  const { header } = run.recording;
  const event = events[position];
  // Memoized, so that the overview is not rendered again while the thumb moves.
  const overview = useMemo(() => <Overview model={model} />, [model]);
  const onInput = ({ currentTarget }: TargetedInputEvent<HTMLInputElement>) =>
    onSelect(Number(currentTarget.value));
  return (
    <section class="scrubber" aria-label="Moments of the run">
      <div class="buttons">
        <Button label="Previous event of interest (p)" onClick={() => actions.jump(-1)}>
          «
        </Button>
        <Button label="Previous event (left)" onClick={() => actions.move(-1)}>
          ‹
        </Button>
        <Button label="Next event (right)" onClick={() => actions.move(1)}>
          ›
        </Button>
        <Button label="Next event of interest (n)" onClick={() => actions.jump(1)}>
          »
        </Button>
        {violation !== null && (
          <Button label="The violation (v)" onClick={actions.violation}>
            <span class="star">★</span> violation
          </Button>
        )}
        <output class="now">
          #{event?.number ?? 0} <span class="count">{timeText(event?.time ?? 0, header)}</span>
        </output>
      </div>
      <div class="track">
        {overview}
        <input
          type="range"
          aria-label="Moment"
          aria-valuetext={event === undefined ? '' : eventLabel(event, header)}
          min={0}
          max={Math.max(0, events.length - 1)}
          value={position}
          style={sliderStyle(events.length, indentOf(model))}
          onInput={onInput}
        />
      </div>
    </section>
  );
}

const indentOf = ({ run }: RunModel): string =>
  px(namesWidth(run.recording.header.members.map(({ name }) => name)));

/** Positions the slider beside the names, so that its thumb is centred on an event. */
function sliderStyle(events: number, indent: string): { left: string; width: string } {
  const whole = `(100% - ${indent})`;
  const half = 0.5 / Math.max(1, events);
  return {
    left: `calc(${indent} + ${whole} * ${half})`,
    width: `calc(${whole} * ${1 - 2 * half})`,
  };
}

function Button(props: {
  readonly label: string;
  readonly onClick: () => unknown;
  readonly children: ComponentChildren;
}) {
  return (
    <button type="button" aria-label={props.label} title={props.label} onClick={props.onClick}>
      {props.children}
    </button>
  );
}

/** Draws the whole run, one unit wide per event, stretched to the page. */
function Overview({ model }: { readonly model: RunModel }) {
  const { lanes, bands, events, faults, run, violation } = model;
  const members = lanes.filter(({ kind }) => kind === 'member');
  const top = faults.length === 0 ? 2 : 4 * FAULT + 4;
  const height = top + members.length * (BAND + 2);
  const minWidth = events.length / 400;
  return (
    <div class="overview">
      <div class="names" style={{ paddingTop: px(top), width: indentOf(model) }}>
        {members.map(({ name }) => (
          <span key={name} style={{ height: px(BAND + 2) }}>
            {name}
          </span>
        ))}
      </div>
      <svg
        aria-hidden="true"
        viewBox={`0 0 ${Math.max(1, events.length)} ${height}`}
        preserveAspectRatio="none"
        style={{ height: px(height) }}
      >
        {faults.map(({ fault, from, to, column }) => (
          <rect
            key={`${from} ${fault.sentence}`}
            class="fault"
            x={from}
            y={1 + column * FAULT}
            width={Math.max(to - from, minWidth)}
            height={FAULT - 1}
          />
        ))}
        {members.map(({ name }, n) =>
          (bands.get(name) ?? []).map((band) => (
            <rect
              key={`${name} ${band.from}`}
              class={`band ${roleText(band)}`}
              fill={termHue(band.term, run.recording.header)}
              x={band.from}
              y={top + n * (BAND + 2)}
              width={band.to - band.from}
              height={BAND}
            />
          )),
        )}
        {violation !== null && (
          <rect
            class="violation"
            x={violation + 0.5 - minWidth}
            y={0}
            width={2 * minWidth}
            height={height}
          />
        )}
      </svg>
    </div>
  );
}
