// Configures VitePress. scripts/release/site.ts writes the pages and their settings to ../dist.

import { readFileSync } from 'node:fs'
import { defineConfig } from 'vitepress'
import { search } from './search.mjs'

const { base, outDir, publicUrl, sidebar, version } = JSON.parse(
  readFileSync(new URL('../dist/settings.json', import.meta.url), 'utf8'),
)

/** The target keeps VitePress's router away from pages that other tools have generated. */
const references = [
  { text: 'TypeScript', link: '/clients/typescript/index.html', target: '_blank' },
  { text: 'Python', link: '/clients/python/schedd.html', target: '_blank' },
  { text: 'Go', link: '/guides/go' },
  { text: 'REST and gRPC', link: '/reference/methods' },
]

/** Derives a heading's anchor as GitHub does, so that the same links work in both places. */
const slugify = (heading) =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\d _-]/gu, '')
    .replaceAll(' ', '-')

function extendMarkdown({ renderer: { rules }, utils }) {
  const { fence } = rules
  rules.fence = (tokens, at, ...rest) =>
    tokens[at].info === 'mermaid'
      ? `<Diagram source="${encodeURIComponent(tokens[at].content)}" />`
      : fence(tokens, at, ...rest)
  // Without v-pre, Vue would evaluate double braces in the code.
  rules.code_inline = (tokens, at) => `<code v-pre>${utils.escapeHtml(tokens[at].content)}</code>`
}

export default defineConfig({
  title: 'schedd',
  description: 'The manual of schedd, a clustered task scheduler',
  head: [['link', { rel: 'icon', href: `${base}icon.svg` }]],
  base,
  outDir,
  srcDir: 'dist',
  cacheDir: 'node_modules/.cache/vitepress',
  markdown: { anchor: { slugify }, attrs: { disable: true }, config: extendMarkdown },
  themeConfig: {
    logo: '/icon.svg',
    siteTitle: `schedd ${version}`,
    nav: [
      { text: 'Quickstart', link: '/quickstart' },
      { text: 'Recipes', link: '/recipes/daily-job', activeMatch: '/recipes/' },
      { text: 'Contents', link: '/contents' },
      { text: 'API', items: references },
      { text: 'Changelog', link: '/changelog' },
      ...(publicUrl === undefined ? [] : [{ text: 'Source', link: publicUrl }]),
    ],
    sidebar,
    outline: [2, 3],
    search,
  },
})
