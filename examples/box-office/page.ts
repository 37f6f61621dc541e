/// <reference lib="dom" />
import { connect } from 'seedraft/browser';
import type machine from './machine.ts';

const guest = new URLSearchParams(location.search).get('guest') ?? 'Ada';
const { urls, token } = await (await fetch(`/login?${new URLSearchParams({ guest })}`)).json();
const client = connect<typeof machine>({ urls, token });

const LABELS = { free: 'free', held: 'pay now', paying: 'paying…', sold: 'yours', taken: 'taken' };
const REASONS: Record<string, string> = {
  TAKEN: 'Somebody was faster.',
  NOT_HELD: 'Your hold has ended.',
};
const message = document.querySelector('output')!;
document.querySelector('#guest')!.textContent = guest;

const buttons = Array.from({ length: 24 }, (_, at) => {
  const button = document.querySelector('main')!.appendChild(document.createElement('button'));
  button.onclick = async ({ detail: clicks }) => {
    // A double click would hold the seat and pay for it at once.
    if (clicks > 1) return;
    message.textContent = '';
    try {
      await (button.className === 'held' ? client.commands.pay : client.commands.hold)(at + 1);
    } catch (error) {
      message.textContent = (client.isRejection(error) && REASONS[error.code]) || String(error);
    }
  };
  return button;
});

try {
  for await (const plan of client.live.plan()) {
    for (const [at, button] of buttons.entries()) {
      const status = plan.get(at + 1) ?? 'free';
      button.className = status;
      button.disabled = status !== 'free' && status !== 'held';
      button.textContent = `${at + 1}\n${LABELS[status]}`;
    }
  }
} catch (error) {
  message.textContent = `${error} Reload the page.`;
}
