/** better-sqlite3 takes minutes to compile, so the smoke run puts Node's own SQLite in its place. */
export const STAND_IN = `
const { DatabaseSync } = require('node:sqlite');
const CODES = { 275: 'SQLITE_CONSTRAINT_CHECK', 1555: 'SQLITE_CONSTRAINT_PRIMARYKEY' };

module.exports = class extends DatabaseSync {
  constructor(file, { readonly = false } = {}) {
    super(file, { readOnly: readonly });
  }

  prepare(sql) {
    const statement = super.prepare(sql);
    const method = (name) => (...values) => {
      try {
        return statement[name](...values);
      } catch (error) {
        throw Object.assign(error, { code: CODES[error.errcode] ?? error.code });
      }
    };
    return { all: method('all'), get: method('get'), run: method('run') };
  }
};
`;
