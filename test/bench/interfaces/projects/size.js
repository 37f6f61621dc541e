// The benchmark replaces this file in each copy of a project.
export const ROWS = 200;
export const SECONDS = 4;
export const RATE = 100;
export const FAILS_AFTER = Number.MAX_SAFE_INTEGER;
