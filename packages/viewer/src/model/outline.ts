/** Formats the text of a protocol's event: shortened for the diagram, and whole for the panel. */

/** An object with more characters than this is shown without the objects inside it. */
const MAX_LENGTH = 48;
const STRING = /"(?:[^"\\]|\\.)*"/.source;
const STRUCTURE = new RegExp(`${STRING}|[{}]|; `, 'g');
const PUNCTUATION = new RegExp(`"([a-zA-Z_]\\w*)"(?=:)|${STRING}|([:,]) ?`, 'g');

/** Puts each clause on its own line, and makes the JSON in it brief. Strings stay as they are. */
export function outline(text: string, maxLength = MAX_LENGTH): string {
  let [result, shallow] = ['', ''];
  let [depth, copied, resumed] = [0, 0, 0];
  for (const { 0: token, index } of text.matchAll(STRUCTURE)) {
    if (token === '; ' && depth === 0) {
      result += `${text.slice(copied, index)}\n`;
      copied = index + token.length;
    } else if (token === '{') {
      depth += 1;
      if (depth === 2) shallow += `${text.slice(resumed, index)}{…}`;
      if (depth > 1) continue;
      result += text.slice(copied, index);
      [shallow, copied, resumed] = ['', index, index];
    } else if (token === '}' && depth > 0) {
      depth -= 1;
      if (depth === 1) resumed = index + 1;
      if (depth > 0) continue;
      const whole = text.slice(copied, index + 1);
      result += spaced(whole.length > maxLength ? shallow + text.slice(resumed, index + 1) : whole);
      copied = index + 1;
    }
  }
  // An object that the recording has cut off is never closed, and is copied as it is.
  return result + text.slice(copied);
}

const spaced = (json: string): string =>
  json.replace(
    PUNCTUATION,
    (token, key?: string, mark?: string) => key ?? (mark ? `${mark} ` : token),
  );
