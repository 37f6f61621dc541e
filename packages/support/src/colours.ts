/** Colours text for a terminal. Styles nest. */

import { styleText } from 'node:util';

// `styleText` would decide at each call. It ignores NO_COLOR beside FORCE_COLOR, and in a worker.
const { NO_COLOR, FORCE_COLOR, TERM } = process.env;
const isTerminal = process.stdout.isTTY && TERM !== 'dumb';
const hasColours = !NO_COLOR && (FORCE_COLOR ? FORCE_COLOR !== '0' : isTerminal);

const style =
  (format: Parameters<typeof styleText>[0]) =>
  (text: string): string =>
    hasColours ? styleText(format, text, { validateStream: false }) : text;

export const bold = style('bold');
export const dim = style('dim');
export const red = style('red');
export const green = style('green');
export const yellow = style('yellow');
export const blue = style('blue');
export const magenta = style('magenta');
export const cyan = style('cyan');
