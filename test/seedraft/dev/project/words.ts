export const GREETING = 'hello';
