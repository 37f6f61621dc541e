/** Shows progress on stderr: one updated line on a terminal, a line every ten seconds in a log. */
import { terminalWidth, wrap } from './layout.ts';

export interface StatusLine extends Disposable {
  /** `text` is called only when a new line is due. */
  update(text: () => string): void;
  /** Prints a permanent line, even in quiet mode. */
  print(line: string): void;
  stop(): void;
}

export function statusLine(isQuiet: boolean): StatusLine {
  const { stderr } = process;
  const [clear, end, every] = stderr.isTTY ? ['\r\u001B[K', '', 250] : ['', '\n', 10_000];
  let [shown, next] = ['', performance.now() + every];
  const stop = (): void => {
    if (shown !== '') stderr.write(clear);
    shown = '';
  };
  return {
    update: (text) => {
      if (isQuiet || performance.now() < next) return;
      next = performance.now() + every;
      // A line that wraps could not be replaced.
      shown = stderr.isTTY ? text().slice(0, terminalWidth(stderr) - 1) : text();
      stderr.write(clear + shown + end);
    },
    print: (line) =>
      void stderr.write(`${clear}${wrap(line, terminalWidth(stderr))}\n${clear && shown}`),
    stop,
    [Symbol.dispose]: stop,
  };
}
