/** A class that breaks its contract: it throws on a command that it does not know. */
export class Counter {
  total = 0;
  apply([name, amount]) {
    if (name !== 'add') throw new Error(`no command ${name}`);
    this.total += amount;
    return this.total;
  }
  query() {
    return this.total;
  }
  *snapshot() {
    yield this.total;
  }
  restore([total]) {
    this.total = total;
  }
}
