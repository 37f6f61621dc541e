/** The first letters of row names. All rows of a kind sort before the next letter. */
export const MACHINE_ROWS = 'm';
export const AFTER_MACHINE_ROWS = 'n';
export const SESSION_ROWS = 's';
export const AFTER_SESSION_ROWS = 't';
