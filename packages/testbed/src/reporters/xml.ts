/** Writes XML that is well-formed and has no secrets, whatever text it is given. */

import XmlBuilder from 'fast-xml-builder';
import { masked } from '../../../support/src/index.ts';

type Attributes = Readonly<Record<string, string | number | null | undefined>>;

/** XML has no way to write these, not even as references. */
const NOT_IN_XML = /[^\t\n\r -\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/gu;

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '\t': '&#x9;',
  '\n': '&#xA;',
  '\r': '&#xD;',
};

/** Secrets are masked first, since an escaped one would not be recognised. */
const escaped = (value: unknown, special: RegExp): string =>
  masked(String(value))
    .replace(NOT_IN_XML, '\uFFFD')
    .replace(special, (character) => ENTITIES[character]!);

const builder = new XmlBuilder({
  preserveOrder: true,
  format: true,
  suppressEmptyNode: true,
  ignoreAttributes: false,
  attributeNamePrefix: '',
  // Readers turn a literal line break or tab in an attribute into a space.
  processEntities: false,
  attributeValueProcessor: (_, value) => escaped(value, /[&<>\t\n\r]/g),
  tagValueProcessor: (_, value) => escaped(value, /[&<>\r]/g),
});

export class XmlElement {
  readonly #children: object[] = [];
  /** The element in the form that the builder reads. */
  readonly #node: object;

  /** An attribute without a value is left out. */
  constructor(name: string, attributes: Attributes, text?: string) {
    const given = Object.entries(attributes).filter(([, value]) => (value ?? null) !== null);
    this.#node = { [name]: this.#children, ':@': Object.fromEntries(given) };
    if (text !== undefined) this.#children.push({ '#text': text });
  }

  /** Appends a child, and returns it. */
  add(name: string, attributes: Attributes, text?: string): XmlElement {
    const child = new XmlElement(name, attributes, text);
    this.#children.push(child.#node);
    return child;
  }

  /** Returns the text of a file whose root is this element. */
  toDocument(): string {
    return `<?xml version="1.0" encoding="UTF-8"?>\n${builder.build([this.#node]).trim()}\n`;
  }
}
