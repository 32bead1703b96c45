// Converts the manual's Markdown, which is written to be read in the repository, into VitePress's.

import { dirname, join, relative } from 'node:path'
import { linkToSource } from '../public-url.ts'

/** These files have another place on the site. All others keep their path within docs/. */
export const renamedPages: Readonly<Record<string, string>> = {
  'site/home.md': 'index.md',
  'web/icon.svg': 'public/icon.svg',
  'README.md': 'overview.md',
  'docs/README.md': 'contents.md',
  'docs/internals/README.md': 'internals/index.md',
  'CHANGELOG.md': 'changelog.md',
  'ARCHITECTURE.md': 'internals/architecture.md',
  'engine/dispatch/README.md': 'internals/dispatch-tours.md',
  'engine/gateway/README.md': 'internals/gateway.md',
  'CONTRIBUTING.md': 'internals/contributing.md',
  'SECURITY.md': 'internals/security-policy.md',
  'STYLE.md': 'internals/style.md',
}

/** Returns where a file of the repository is on the site, unless the site lacks it. */
export function findSitePath(path: string): string | undefined {
  return renamedPages[path] ?? /^docs\/(.+\.(?:md|png|svg))$/.exec(path)?.[1]
}

const tabNames: Readonly<Record<string, string>> = {
  js: 'Node',
  ts: 'Node',
  python: 'Python',
  go: 'Go',
}

/** Matches a code block, or a marker for the tests of examples. */
const blockOrMarker = /(^ *```[^]*?^ *```$)|^ *<!--[^]*?-->\n?/gm

/** Copies a recipe's program to where a page asks for it, so that the page shows tested code. */
export function includePrograms(text: string, read: (path: string) => string): string {
  return text.replaceAll(/<!-- the program of (\S+) -->/g, (_, path: string) =>
    (read(path).match(/^```(js|python|go)\n[^]*?^```$/gm) ?? []).join('\n'),
  )
}

export function convertPage(path: string, text: string): string {
  // The parts alternate between prose and code blocks.
  const parts = text.replaceAll(blockOrMarker, '$1').split(/(^ *```[^]*?^ *```$)/m)
  const output: string[] = []
  const tabs = new Map<string, string>()
  const closeTabs = (): void => {
    if (tabs.size > 0) output.push(formatTabs(tabs))
    tabs.clear()
  }
  for (const [at, part] of parts.entries()) {
    if (part.trim() === '' && tabs.size > 0) continue
    const name = tabNames[/^```(\w+)/.exec(part)?.[1] ?? '']
    if (name === undefined || tabs.has(name)) closeTabs()
    if (name !== undefined) tabs.set(name, part)
    else output.push(at % 2 === 0 ? convertLinks(path, part) : part)
  }
  closeTabs()
  return output.join('')
}

function formatTabs(tabs: ReadonlyMap<string, string>): string {
  if (tabs.size === 1) return `${[...tabs.values()].join()}\n`
  const named = [...tabs].map(([name, block]) => block.replace('\n', ` [${name}]\n`))
  return `::: code-group\n${named.join('\n')}\n:::\n`
}

/** A link to a source file leads to the public repository, or becomes text if there is none. */
function convertLinks(page: string, prose: string): string {
  return prose.replaceAll(
    /`[^`]*`|\[([^[\]]+)\]\((?![a-z]+:)([^)#\s]+)(#[^)\s]*)?\)/g,
    (found, label: string, to: string | undefined, anchor: string = '') => {
      if (to === undefined) return found
      const path = join(dirname(page), to)
      const onSite = findSitePath(path)
      const from = dirname(findSitePath(page) ?? '')
      const url = onSite === undefined ? linkToSource(path) : `./${relative(from, onSite)}`
      return url === undefined ? label : `[${label}](${url}${anchor})`
    },
  )
}

export interface SidebarGroup {
  readonly text: string
  readonly items: readonly { readonly text: string; readonly link: string }[]
}

/** Makes a group of each section of a book's index, so that pages are listed in one place. */
export function buildSidebar(path: string, index: string): SidebarGroup[] {
  const folder = dirname(findSitePath(path) ?? '')
  const [, ...sections] = convertPage(path, index).split('\n## ')
  return sections.map((section) => ({
    text: section.slice(0, section.indexOf('\n')),
    items: [...section.matchAll(/\[([^\]]+)\]\(\.\/([^)]+)\.md\)/g)].map(
      ([, text = '', link = '']) => ({ text, link: join('/', folder, link) }),
    ),
  }))
}

/** Keeps the changelog and the book for contributors out of the search, which is for users. */
export function markUnsearched(place: string, text: string): string {
  return /^(internals\/|changelog\.md$)/.test(place) ? `---\nsearch: false\n---\n\n${text}` : text
}
