/**
 * The machines of a run share JavaScript's and Node's classes, as values pass between programs and
 * Node's own code. What programs change in them is named, and undone before the next run.
 */

interface Snapshot {
  readonly name: string;
  readonly prototype: object | null;
  readonly isExtensible: boolean;
  readonly properties: Map<PropertyKey, PropertyDescriptor>;
}

const snapshots = new Map<object, Snapshot>();

export interface SharedChanges {
  /** Such as `Array.prototype.last`. */
  readonly names: readonly string[];
  /** False if a change is permanent, so that this JavaScript realm must run nothing more. */
  readonly isUndone: boolean;
}

/** Remembers the properties of an object, of its `prototype`, and of what they inherit from. */
export function watchShared(name: string, object: unknown): void {
  if (Object(object) !== object || snapshots.has(object as object)) return;
  const properties = new Map<PropertyKey, PropertyDescriptor>();
  for (const key of Reflect.ownKeys(object as object)) {
    properties.set(key, Object.getOwnPropertyDescriptor(object, key)!);
  }
  const prototype = Object.getPrototypeOf(object) as object | null;
  const isExtensible = Object.isExtensible(object);
  snapshots.set(object as object, { name, prototype, isExtensible, properties });

  if (object === globalObject) return;
  watchShared(`${name}.prototype`, properties.get('prototype')?.value);
  for (const [key, { value }] of properties) {
    const isClass = typeof value === 'function' && /^[A-Z]/.test(String(key));
    if (isClass) watchShared(`${name}.${String(key)}`, value);
  }
  const base = prototype as {
    readonly name?: string;
    readonly constructor?: { name: string };
  } | null;
  watchShared(
    typeof base === 'function' ? (base as () => void).name : `${base?.constructor?.name}.prototype`,
    base,
  );
}

const globalObject: object = globalThis;

function isSame(before: PropertyDescriptor, now: PropertyDescriptor | undefined): boolean {
  return (
    now !== undefined &&
    Object.is(before.value, now.value) &&
    before.get === now.get &&
    before.set === now.set &&
    before.writable === now.writable &&
    before.enumerable === now.enumerable &&
    before.configurable === now.configurable
  );
}

export function undoSharedChanges(): SharedChanges {
  const names: string[] = [];
  let isUndone = true;
  for (const [object, { name, prototype, isExtensible, properties }] of snapshots) {
    const undo = (key: PropertyKey, isDone: boolean): void => {
      names.push(typeof key === 'symbol' ? `${name}[${key.description}]` : `${name}.${key}`);
      isUndone &&= isDone;
    };

    for (const key of Reflect.ownKeys(object)) {
      // Node's own code puts symbols on the global object when it first needs them.
      if (properties.has(key) || (object === globalObject && typeof key === 'symbol')) continue;
      undo(key, Reflect.deleteProperty(object, key));
    }
    // Programs reach Node's globals through accessors, and Node loads some on first use.
    if (object === globalObject) continue;

    for (const [key, before] of properties) {
      if (isSame(before, Object.getOwnPropertyDescriptor(object, key))) continue;
      undo(key, Reflect.defineProperty(object, key, before));
    }
    if (Object.getPrototypeOf(object) !== prototype) {
      undo('__proto__', Reflect.setPrototypeOf(object, prototype));
    }
    isUndone &&= Object.isExtensible(object) === isExtensible;
  }
  return { names, isUndone };
}

/** Takes the snapshot of the global object again, since the code around a run may change it. */
export function watchGlobalObject(): void {
  snapshots.delete(globalObject);
  watchShared('globalThis', globalObject);
}
