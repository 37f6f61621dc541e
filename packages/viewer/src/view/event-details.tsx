/** The selected event: its input, actions, sent messages and causes. */

import type { JSX } from 'preact';
import type { EventNumber, RecordedMessage } from '../../../../sim/src/index.ts';
import { livenessAt } from '../model/liveness.ts';
import { outline } from '../model/outline.ts';
import { EventLink } from './event-link.tsx';
import { fateText, sentText, timeText } from './format.ts';
import type { PanelProps } from './panel.tsx';
import { Prose } from './prose.tsx';

export function EventDetails({ model, position, onSelect }: PanelProps) {
  const event = model.events[position];
  const { header } = model.run.recording;
  if (event === undefined) return null;

  const sent = model.sent.get(event.number) ?? [];
  const why = model.steps.get(position);
  const isViolation = position === model.violation;
  const whole = (text: string): string => (header.protocol ? outline(text, Infinity) : text);
  const link = (to: EventNumber) => <EventLink key={to} to={to} onSelect={onSelect} />;

  return (
    <section class={isViolation ? 'moment violation' : 'moment'} aria-live="polite">
      <h2>
        Event {event.number} <span class="count">{timeText(event.time, header)}</span>{' '}
        <span class="count">
          {event.where} {header.drivers === undefined && event.kind}
        </span>
      </h2>
      {livenessAt(header, position).map((line) => (
        <p key={line} class="why">
          {line}
        </p>
      ))}
      <p class="came">{whole(event.what)}</p>
      {event.did.length > 0 && (
        <ul class="did">
          {event.did.map(({ line }) => (
            <li key={line}>
              <Prose text={whole(line)} />
            </li>
          ))}
        </ul>
      )}
      {sent.length > 0 && <Sent sent={sent} link={link} />}
      {event.causes.length > 0 && <p class="causes">follows from {event.causes.map(link)}</p>}
      {why !== undefined && (
        <p class="why">
          <Prose text={whole(why)} />
        </p>
      )}
      {isViolation && (
        <p class="broken">
          <b>
            ★ {model.run.rule?.id}{' '}
            {header.isJudgedAtEnd ? 'checked at the end of the run' : 'broken here'}
          </b>
          : <Prose text={header.sentence ?? ''} message={header.sentence} />
        </p>
      )}
    </section>
  );
}

interface SentProps {
  readonly sent: readonly RecordedMessage[];
  readonly link: (event: EventNumber) => JSX.Element;
}

function Sent({ sent, link }: SentProps) {
  return (
    <ul class="sent">
      {sent.map((message) => (
        <li key={message.id} class={message.lost === null ? '' : 'lost'}>
          {sentText(message)}{' '}
          {message.deliveredAt === null ? (
            <b>{fateText(message)}</b>
          ) : (
            <>delivered at {link(message.deliveredAt)}</>
          )}
        </li>
      ))}
    </ul>
  );
}
