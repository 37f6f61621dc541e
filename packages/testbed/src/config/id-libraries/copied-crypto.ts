/**
 * With ES modules, Jest gives a test its own copy of `node:crypto`, whose named exports the
 * simulator's traps do not reach. Jest does not expose that module, but the inspector can find it.
 */
import vm from 'node:vm';
import { connectedSession } from './inspector.ts';

/** Lets the random functions of each copy look up Node's current function at every call. */
const FORWARD = `function () {
  const crypto = process.getBuiltinModule('node:crypto');
  for (const copy of this) {
    try {
      if (!/^(node:)?crypto$/.test(copy.identifier)) continue;
      for (const name of ['randomUUID', 'randomBytes', 'randomInt', 'randomFillSync'])
        copy.setExport(name, (...given) => crypto[name](...given));
    } catch {}
  }
}`;

export function forwardCopiesOfCrypto(): void {
  if (!('SyntheticModule' in vm)) return;
  const session = connectedSession();
  const expression = "process.getBuiltinModule('node:vm').SyntheticModule.prototype";
  session.post('Runtime.evaluate', { expression }, (_, prototype) => {
    const prototypeObjectId = prototype?.result.objectId ?? '';
    session.post('Runtime.queryObjects', { prototypeObjectId }, (_, found) => {
      const objectId = found?.objects.objectId ?? '';
      session.post('Runtime.callFunctionOn', { objectId, functionDeclaration: FORWARD }, () => {});
    });
  });
  session.disconnect();
}
