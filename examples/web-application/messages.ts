/** What users read for the code of a rejection, from the page and from the login server. */
export const MESSAGES: Record<string, string | undefined> = {
  LOG_IN: 'Please log in first.',
  NAME_TAKEN: 'That name is taken.',
  NO_LINK: 'This link has been removed.',
  NOT_YOURS: 'Only its owner can do that.',
  PASSWORD_CHANGED: 'Your password has just changed. Log in with the new one.',
};
