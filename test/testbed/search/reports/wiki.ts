// This wiki leaves a redirect behind when a published page is renamed. With the bug, giving a page
// one of its former slugs keeps that slug's redirect, which then points to itself.
// The report is https://github.com/emdash-cms/emdash/pull/1992.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Page = { slug: string; revision: number; isPublished: boolean };

const id = z.uuid();
const slug = z
  .string()
  .max(80)
  .regex(/^[a-z0-9]+(-[a-z0-9]+)*$/);
const body = z.string().max(10_000);

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'wiki',
    state: () => ({
      pages: table<string, Page>().unique('slug', (page) => page.slug),
      revisions: table<[page: string, revision: number], string>(),
      redirects: table<string, { to: string }>().index('target', ({ to }) => to),
    }),
    commands: {
      draft: {
        input: z.object({ slug, body }),
        run({ pages, revisions, redirects }, { slug, body }) {
          if (pages.by.slug.has(slug) || redirects.has(slug)) return reject('SLUG_TAKEN');
          const id = crypto.randomUUID();
          pages.set(id, { slug, revision: 1, isPublished: false });
          revisions.set([id, 1], body);
          return { id, revision: 1 };
        },
      },
      edit: {
        input: z.object({ id, basedOn: z.int().positive(), body }),
        run({ pages, revisions }, { id, basedOn, body }) {
          const page = pages.get(id);
          if (!page) return reject('NO_PAGE');
          if (page.revision !== basedOn) return reject('EDIT_CONFLICT');
          revisions.set([id, ++page.revision], body);
          return { revision: page.revision };
        },
      },
      publish: {
        input: z.object({ id }),
        run({ pages }, { id }) {
          const page = pages.get(id);
          if (!page) return reject('NO_PAGE');
          page.isPublished = true;
        },
      },
      rename: {
        input: z.object({ id, slug }),
        run({ pages, redirects }, { id, slug }) {
          const page = pages.get(id);
          if (!page) return reject('NO_PAGE');
          const old = redirects.get(slug);
          if (pages.by.slug.has(slug) || (old && old.to !== page.slug)) return reject('SLUG_TAKEN');
          if (!hasBug) redirects.delete(slug);
          for (const redirect of redirects.by.target.getAll(page.slug)) redirect.to = slug;
          if (page.isPublished) redirects.set(page.slug, { to: slug });
          page.slug = slug;
        },
      },
      remove: {
        input: z.object({ id }),
        run({ pages, revisions, redirects }, { id }) {
          const page = pages.get(id);
          if (!page) return reject('NO_PAGE');
          const range = { from: page.slug, to: page.slug };
          for (const source of redirects.by.target.keys(range)) redirects.delete(source);
          for (const key of revisions.keys({ prefix: [id] })) revisions.delete(key);
          pages.delete(id);
        },
      },
      dropRedirect: { input: slug, run: ({ redirects }, slug) => redirects.delete(slug) },
    },
    queries: {
      resolve: {
        input: slug,
        run: ({ pages, redirects }, slug) => redirects.get(slug) ?? pages.by.slug.get(slug),
      },
      history: {
        input: id,
        run: ({ revisions }, id) => [
          ...revisions.values({ prefix: [id], reverse: true, limit: 20 }),
        ],
      },
    },
    invariants: {
      'a redirect reaches a page in one step': ({ pages, redirects }) =>
        [...redirects.values()].every(({ to }) => pages.by.slug.has(to) && !redirects.has(to)),
      'a page has its current revision': ({ pages, revisions }) =>
        [...pages.entries()].every(([id, page]) => revisions.has([id, page.revision])),
    },
  });
