/** Proves that a JUnit report stays well-formed, whatever text a failure has. */
import { expect, test } from 'vitest';
import { XmlElement } from '../../packages/testbed/src/reporters/xml.ts';

test.each([
  ['half a surrogate pair after an entity', '<\udc00&\udc00\udc00', '&lt;\ufffd&amp;\ufffd\ufffd'],
  ['control characters', 'a\0\x1b\uffff\ud800b', 'a\ufffd\ufffd\ufffd\ufffdb'],
  ['what looks like XML', '&no; </a>]]>', '&amp;no; &lt;/a&gt;]]&gt;'],
  ['other text', 'é😀', 'é😀'],
])('%s', (_, text, written) => {
  const failure = new XmlElement('failure', { message: text }, text);
  expect(failure.toDocument()).toContain(`<failure message="${written}">${written}</failure>`);
});

test('an attribute keeps its quotes and line breaks, and one without a value is left out', () => {
  const root = new XmlElement('suite', { tests: 0 });
  root.add('failure', { type: null, message: '"a"\r\n\tb' }, '"a"\r\n\tb');
  root.add('skipped', { message: undefined });
  expect(root.toDocument()).toBe(`<?xml version="1.0" encoding="UTF-8"?>
<suite tests="0">
  <failure message="&quot;a&quot;&#xD;&#xA;&#x9;b">"a"&#xD;\n\tb</failure>
  <skipped/>
</suite>
`);
});
