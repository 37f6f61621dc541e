/** The clients' operations in the panel: the path of one operation, and a list of the latest. */
import { invocationText, type PlacedOperation, resultText } from '../model/operations.ts';
import { EventLink } from './event-link.tsx';
import { EventList } from './event-list.tsx';
import { trailText, trailTitle } from './format.ts';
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
  const onSelect = (event: number): void => props.onSelect(event, operation.id);
  const lines = trail.map((position) => ({
    position,
    text: trailText(props.model, position, operation.id),
  }));
  return (
    <section class="trail" data-operation={operation.id}>
      <h2>{trailTitle(operation)}</h2>
      <p>
        {invocationText(operation, 300)}:{' '}
        {operation.completedAt === null ? (
          'it has no answer when the run ends'
        ) : (
          <EventLink to={to} onSelect={onSelect} label={resultText(operation, 300)} />
        )}
      </p>
      <EventList {...props} lines={lines} onSelect={onSelect} />
    </section>
  );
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
          const follow = (event: number): void => onSelect(event, operation.id);
          return (
            <li key={operation.id} class={isOpen(placed) ? 'open' : operation.outcome}>
              <EventLink to={from} onSelect={follow} label={operation.client} />
              <span class="question">{invocationText(operation)}</span>
              <span class="answer">
                {isOpen(placed) ? 'waits' : resultText(operation)}
                {operation.completedAt !== null && <EventLink to={to} onSelect={follow} />}
              </span>
            </li>
          );
        })}
      </ul>
    </section>
  );
}
