import { expect, test } from 'vitest';
import { openSite } from './test-site.ts';

test('only its owner removes a link, however many votes it has', () => {
  const { site, join } = openSite();
  const [ada, bob] = [join('ada'), join('bob')];
  const link = ada.commands.share({ url: 'https://raft.github.io', tags: ['raft'] });
  site.write(({ votes }) => {
    for (let n = 0; n < 1200; n += 1) votes.set([link, `fan${n}`], true);
  });

  expect(() => bob.commands.remove(link)).toThrow('NOT_YOURS');
  ada.commands.remove(link);
  site.advance(1000);
  expect(site.read(({ votes }) => votes.size)).toBe(0);
});

test('two pages have each link once, while links come and go', () => {
  const { site, join } = openSite();
  const ada = join('ada');
  const share = (n: number) =>
    ada.commands.share({ url: `https://example.com/${n}`, tags: ['raft'] });
  const page = (bounds = {}) =>
    site.queries.tagged({ tag: 'raft', ...bounds }).links.map(({ id }) => id);
  const ids = Array.from({ length: 25 }, (_, n) => share(n)).reverse();
  const bound = page().at(-1);
  const shown = () => [...page({ from: bound }), ...page({ before: bound })];

  ids.unshift(share(25));
  expect(shown()).toEqual(ids);
  for (const id of ids.splice(3, 2)) ada.commands.remove(id);
  expect(shown()).toEqual(ids);
});
