/** Values that YAML does not read as text, such as `*.example.org` and `[::1]:7400`. */
const SPECIAL = /^[*@`%]|^\[[\da-f:.]*\]:/i;

/**
 * Rewords a message of the YAML parser for users, and adds a remedy. `line` is the text of the line
 * with the error.
 */
export function yamlProblem(message: string, line = ''): string {
  if (/^ *\t/.test(line)) return 'indented with a tab; YAML takes only spaces there';
  if (/call stack/.test(message)) return 'nested too deeply';
  if (/multiple documents/.test(message))
    return 'a second YAML document begins here; remove it, or give it a file of its own';
  if (/alias count/.test(message)) return 'its YAML aliases expand to too much data';

  const value = /^\s*(?:- +|[\w-]+: +)(.*?)\s*$/.exec(line.replace(/ #.*/, ''))?.[1] ?? '';
  if (/^Invalid escape/.test(message)) return `${message}; put a value with \\ in single quotes`;
  if (/\[[\da-f:.]*\]:\d/i.test(value) && !SPECIAL.test(value))
    return `${message}; put each IPv6 address in quotes`;
  if (SPECIAL.test(value))
    return `${message}; if the value is one text, put it in quotes: '${value}'`;
  if (/Implicit keys need/.test(message)) {
    return 'expected "name: value", with a plain space after the colon (not a non-breaking one)';
  }
  return message;
}
