import { readFileSync } from 'node:fs';
import { posix as path } from 'node:path';
import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { linksOf } from '../pages.mjs';

const read = (page) => readFileSync(`dist/pages/${page}`, 'utf8');

/** Returns the entry of a page in the sidebar. A folder's first page gets those that it lists. */
function entryOf(page) {
  const text = /^# (.*)/m.exec(read(page))[1].replaceAll('`', '');
  const link = `/${page.replace(/(index)?\.md$/, '')}`;
  if (!page.endsWith('/index.md')) return { text, link };
  const below = linksOf(read(page)).filter((to) => /^\.\/[\w-]+(\/index)?\.md$/.test(to));
  const items = [...new Set(below)].map((to) => entryOf(path.join(page, '..', to)));
  return { text, link, items, collapsed: true };
}

/** The target keeps VitePress's router away from the pages of TypeDoc. */
const API = { text: 'API', link: '/api/index.html', target: '_self' };

const FOR_CONTRIBUTORS = {
  ...entryOf('CONTRIBUTING.md'),
  items: ['ARCHITECTURE.md', 'DESIGN.md', 'DEVELOPMENT.md'].map(entryOf),
  collapsed: true,
};

export default defineConfig({
  title: 'seedraft',
  description: 'A deterministic simulation testbed and a production node around one Raft core',
  base: process.env.SITE_BASE ?? '/',
  srcDir: 'dist/pages',
  outDir: 'dist/html',
  cacheDir: 'dist/cache',
  metaChunk: true,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    // The pages are written for GitHub, so they keep its anchors, and brackets stay text.
    anchor: { slugify: (title) => slug(title) },
    attrs: { disable: true },
    html: false,
    config({ renderer: { rules }, utils }) {
      const { fence } = rules;
      rules.code_inline = (tokens, at) =>
        `<code v-pre>${utils.escapeHtml(tokens[at].content)}</code>`;
      rules.fence = (tokens, at, ...rest) => {
        const { info, content } = tokens[at];
        if (info === 'mermaid') return `<Diagram source="${encodeURIComponent(content)}" />`;
        tokens[at].info = info.replace(/^edn/, 'clojure').replace(/^vectors/, 'text');
        return fence(tokens, at, ...rest);
      };
    },
  },
  themeConfig: {
    search: { provider: 'local' },
    outline: [2, 3],
    nav: [
      { text: 'Manual', link: '/docs/' },
      { text: 'Examples', link: '/examples/' },
      API,
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: [...entryOf('docs/index.md').items, FOR_CONTRIBUTORS],
  },
  // Mermaid and the search index are large, but load only when they are used.
  vite: { build: { target: 'es2022', chunkSizeWarningLimit: 3000 } },
});
