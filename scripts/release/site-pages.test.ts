// Tests the conversion of the manual for the site. A failure means that the site hides an example,
// shows a test's marker, or has a link that leads nowhere.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { root } from '../steps.ts'
import { buildSidebar, convertPage, markUnsearched } from './site-pages.ts'

const block = (head: string): string => `\`\`\`${head}\n<!-- [a](b.ts) -->\n\`\`\`\n`

test('blocks in different languages become tabs, also with markers between them', () => {
  const page = `${block('js')}${block('ts')}<!-- before:\nx\n-->\n${block('go')}${block('text')}`
  const tabs = `::: code-group\n${block('ts [Node]')}${block('go [Go]')}:::\n`
  assert.equal(convertPage('docs/concepts.md', page), block('js') + tabs + block('text'))
  assert.doesNotMatch(convertPage('docs/concepts.md', `${block('js')}Or:\n${block('go')}`), /:::/)
})

test('every page keeps its blocks and headings, and loses its markers', () => {
  for (const path of globSync('docs/**/*.md', { cwd: root })) {
    const text = readFileSync(join(root, path), 'utf8')
    const converted = convertPage(path, text)
    const outline = /^( *```\w*|##+ )/gm
    assert.deepEqual(converted.match(outline), text.match(outline), path)
    assert.doesNotMatch(converted.replaceAll(/```[^]*?```|`.*?`/g, ''), /<!--/, path)
  }
})

test('links and the sidebar lead to pages of the site', () => {
  assert.equal(
    convertPage('docs/guides/jobs.md', '[`a`](../../STYLE.md#b) `c[d](e)`'),
    '[`a`](./../internals/style.md#b) `c[d](e)`',
  )
  const index = '# A\n\n## Use\n\n[Jobs](guides/jobs.md), [b](../b.ts)'
  assert.deepEqual(buildSidebar('docs/README.md', index), [
    { text: 'Use', items: [{ text: 'Jobs', link: '/guides/jobs' }] },
  ])
})

test("the book for contributors is outside the manual's sidebar and search", () => {
  const listFolders = (index: string): Set<boolean> => {
    const groups = buildSidebar(index, readFileSync(join(root, index), 'utf8'))
    const links = groups.flatMap(({ items }) => items.map(({ link }) => link))
    return new Set(links.map((link) => link.startsWith('/internals/')))
  }
  assert.deepEqual(listFolders('docs/README.md'), new Set([false]))
  assert.deepEqual(listFolders('docs/internals/README.md'), new Set([true]))
  assert.match(markUnsearched('internals/style.md', '# A'), /^---\nsearch: false\n/)
  assert.equal(markUnsearched('guides/jobs.md', '# A'), '# A')
})

test('the public address leads from the site and from a README to the sources', () => {
  const script = `
    console.log(require('./site-pages.ts').convertPage('docs/concepts.md', '[a](../b.ts)'))
    console.log(require('../public-url.ts').readPublicReadme('sdk/README.md'))`
  const printWith = (SCHEDD_PUBLIC_URL: string): string =>
    execFileSync(process.execPath, ['-e', script], {
      cwd: import.meta.dirname,
      env: { ...process.env, SCHEDD_PUBLIC_URL },
      encoding: 'utf8',
    })
  assert.match(printWith(''), /^a\n/)
  const printed = printWith('https://example.com/schedd.git')
  assert.match(printed, /^\[a\]\(https:\/\/example\.com\/schedd\/blob\/v[^/]+\/b\.ts\)/)
  assert.doesNotMatch(printed, /\]\((?!https:)/)
})
