/** Well-known protocols, each with errors that were published. */
export const FAMOUS = [];
