import { render } from 'preact';
import '../palette.css';
import '../member/styles.css';
import './styles.css';
import { App } from './app.tsx';

// The second click of a double click would repeat a command, or hit a button that has just moved
// under the pointer. Only the buttons that turn pages take it.
addEventListener(
  'click',
  (event) => {
    if (event.detail < 2 || !(event.target as Element).closest('button:not(.paging *)')) return;
    event.preventDefault();
    event.stopPropagation();
  },
  { capture: true },
);

render(<App />, document.getElementById('app')!);
