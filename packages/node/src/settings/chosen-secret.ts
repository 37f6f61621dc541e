/** Tells a token or secret that somebody chose from text that others can guess. */

const MIN_LENGTH = 16;

/** What a template, a shell or a manual leaves where a value was to be filled in. */
const PLACEHOLDERS: readonly RegExp[] = [
  // Variables and commands anywhere: ${NAME}, $(command), {{ name }}, $A_NAME, process.env.NAME.
  /[$#%]\{.+\}|\$\{[A-Z_]{4}|\$\(.+\)|\{\{.+\}\}|\$[A-Z]{2,}_[A-Z]{2}|\benv\.[A-Z]{2}/,
  // %(name)s, and $name if the name tells what it is for.
  /%\(\w+\)s|\$\w*(token|secret)/i,
  // Or as the whole text: $name, $env:NAME, %NAME%, @NAME@, {name}, ((name)), <name>.
  /^(\$+(env:)?[a-z_]\w*|%+\w+%+|@+\w+@+|\{(\w+|[a-z-]+)\}|\(\(.+\)\)|<.+>|\[.+\]|`.+`)$/i,
  // The name of a variable, or what JavaScript makes of one that is not set.
  /^_*[A-Z]+(_+[A-Z]+)+(_+V?\d{1,4})?_*$|\bundefined\b/,
  // Where a secret is kept, or how it is shown when it is encrypted or masked.
  /^([a-z]+:\/\/|vault:|ENC\[|\/(run|etc|var)\/|\*+$)/,
  // What a manual asks its reader to replace.
  /(?<!ex)change[-_ ]?(me|this)|replace[-_ ]?(me(?!nt)|this|with)|placeholder/i,
  /(token|secret)[-_ ]?(goes[-_ ]?)?here/i,
  // The same, unless it has a random part of hexadecimal digits.
  /^(your|insert|todo|example)(?!.*(?=\d*[a-f]+\d)[0-9a-f]{8}).*(token|secret|password)/i,
];

/** Random bytes and long texts could match a pattern by chance. */
const SHORT_LINE = /^[ -~]{1,200}$/;

const isPlaceholder = (text: string): boolean =>
  SHORT_LINE.test(text) && PLACEHOLDERS.some((pattern) => pattern.test(text));

const HOW_TO_CHOOSE = 'Create one with `openssl rand -hex 32`';

/** Returns why the token cannot be used, as the rest of a sentence that never quotes it, or null. */
export function flawOfToken(token: string): string | null {
  if (isPlaceholder(token))
    return `is a placeholder that nothing has filled in, and anyone could guess it. ${HOW_TO_CHOOSE}`;
  if (/\s/.test(token)) return 'contains white space. Give one word';
  if (/\p{C}/u.test(token)) return 'contains an invisible character. Remove that character';
  if ([...token].length < MIN_LENGTH)
    return `has fewer than ${MIN_LENGTH} characters, and could be guessed. ${HOW_TO_CHOOSE}`;
  return null;
}

/** Returns why the secret cannot be used, or null. */
export function validateSecret(secret: string): string | null {
  if (isPlaceholder(secret))
    return `The cluster secret is a placeholder that nothing has filled in, and anyone could guess it. ${HOW_TO_CHOOSE}.`;
  if (secret.length >= MIN_LENGTH) return null;
  return `The cluster secret must have at least ${MIN_LENGTH} characters: a short one can be guessed from one connection.`;
}
