/** The clients' operations in the panel: the path of one operation, and a list of the latest. */
import type { RecordedMessage } from '../../../../sim/src/index.ts';
import { invocationText, type PlacedOperation, resultText } from '../model/operations.ts';
import type { Position, RunModel } from '../model/run-model.ts';
import { EventLink } from './event-link.tsx';
import { EventList } from './event-list.tsx';
import { fateText, timeText } from './format.ts';
import type { PanelProps } from './panel.tsx';

const MAX_COMPLETED = 6;

/** For each operation that the selected event belongs to: every attempt, up to the answer. */
export function OperationTrails(props: PanelProps) {
  const { model, position } = props;
  return (
    <>
      {model.operations
        .filter(({ from, trail }) => from <= position && trail.includes(position))
        .map((placed) => (
          <Trail key={placed.operation.id} {...props} placed={placed} />
        ))}
    </>
  );
}

function Trail(props: PanelProps & { readonly placed: PlacedOperation }) {
  const { operation, trail, to } = props.placed;
  const lines = trail.map((position) => ({
    position,
    text: stepText(props.model, position, operation.id),
  }));
  return (
    <section class="trail">
      <h2>
        Operation {operation.id} of {operation.client}
      </h2>
      <p>
        {invocationText(operation, 300)}:{' '}
        {operation.completedAt === null ? (
          'it has no answer when the run ends'
        ) : (
          <EventLink to={to} onSelect={props.onSelect} label={resultText(operation, 300)} />
        )}
      </p>
      <EventList {...props} lines={lines} />
    </section>
  );
}

/** Says what happens to one operation in an event. */
function stepText({ events, sent, run }: RunModel, position: Position, id: number): string {
  const { time, where, kind, what, did } = events[position]!;
  const ends = did.filter((action) => action.type === 'complete' && action.operation === id);
  const messages = (sent.get(position) ?? []).filter(({ facts }) => facts.operation === id);
  const parts = [...ends.map(({ line }) => line), ...messages.map(messageText)];
  const received = { ClientRequest: 'request', ClientReply: 'reply' }[kind as string];
  const input = received === undefined ? what : `${where} receives the ${received}`;
  return `${timeText(time, run.recording.header)}: ${parts.join('; ') || input}`;
}

function messageText(message: RecordedMessage): string {
  const { type, from, to, facts, detail, deliveredAt } = message;
  const fate = deliveredAt === null ? ` (${fateText(message)})` : '';
  if (type === 'ClientRequest') return `${from} sends attempt ${facts.attempt} to ${to}${fate}`;
  // The detail of a reply repeats the operation before the result.
  return `${from} replies: ${detail.split(`(operation ${facts.operation}): `).at(-1)}${fate}`;
}

/** Open operations and the latest answers. */
export function ClientOperations({ model, position, onSelect }: PanelProps) {
  const begun = model.operations.filter(({ from }) => from <= position);
  const isOpen = ({ to, operation }: PlacedOperation): boolean =>
    to > position || operation.completedAt === null;
  const answered = begun.filter((one) => !isOpen(one)).sort((one, other) => one.to - other.to);
  if (begun.length === 0) return null;
  return (
    <section>
      <h2>Clients</h2>
      <ul class="asked">
        {[...answered.slice(-MAX_COMPLETED), ...begun.filter(isOpen)].map((placed) => {
          const { operation, from, to } = placed;
          return (
            <li key={operation.id} class={isOpen(placed) ? 'open' : operation.outcome}>
              <EventLink to={from} onSelect={onSelect} label={operation.client} />
              <span class="question">{invocationText(operation)}</span>
              <span class="answer">
                {isOpen(placed) ? 'waits' : resultText(operation)}
                {operation.completedAt !== null && <EventLink to={to} onSelect={onSelect} />}
              </span>
            </li>
          );
        })}
      </ul>
    </section>
  );
}
