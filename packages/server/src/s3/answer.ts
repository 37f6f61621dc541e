/** Detects S3 responses that a proxy has replaced or a broken connection has truncated. */

/** The response is not valid for S3. A retry may succeed. */
export class GarbledAnswer extends Error {
  override readonly name = 'GarbledAnswer';
}

const NO_ELEMENT = /<\?.*?\?>|<!--.*?-->|<!\[CDATA\[.*?\]\]>/gs;
const TAG = /<(\/?)([^\s<>/]*)([^<>]*)(>?)/g;

/**
 * Returns the name of the root element, or throws GarbledAnswer. Some versions of the SDK read a
 * web page or half a document as a listing without keys.
 */
export function rootOf(xml: string): string {
  const open: string[] = [];
  const roots: string[] = [];
  for (const [, slash, name, rest, end] of xml.replace(NO_ELEMENT, '').matchAll(TAG)) {
    if (/^(html|!doctype)$/i.test(name!)) throw new GarbledAnswer('the response is a web page');
    if (end === '' || (slash && open.pop() !== name))
      throw new GarbledAnswer('the response has malformed XML');
    if (slash) continue;
    if (open.length === 0) roots.push(name!);
    if (!rest!.endsWith('/')) open.push(name!);
  }
  if (open.length > 0 || roots.length !== 1)
    throw new GarbledAnswer('the response is not a complete XML document');
  return roots[0]!;
}
