// Runs every recipe of the manual in Node, Python and Go. A failure means that a reader who copies
// a recipe does not get what it promises. All of them share one node and one Go program.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { buildProgram, parseBlocks } from '../clients/go-blocks.ts'
import { goFor } from '#test-cluster/rig/servers/go'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { isRecipe, manualPages, root } from './page.ts'
import { runPages } from './run-page.ts'

const goModule = 'schedd.invalid/schedd.git/clients/go'

const recipes = manualPages()
  .filter((page) => isRecipe(page) && page === (process.env['PAGE'] ?? page))
  .map((page) => ({ name: basename(page, '.md'), text: readFileSync(join(root, page), 'utf8') }))

const countGoBlocksBefore = (at: number): number =>
  recipes.slice(0, at).flatMap(({ text }) => parseBlocks(text, 'go')).length

interface Variant {
  readonly language: string
  /** Each variant has its own, so that it cannot pass on what another language has set up. */
  readonly namespace: string
  readonly file: string
  /** Returns the command that starts the page's program at this position. */
  readonly command: (at: number) => string
}

/** Returns the page that a reader of one language follows, with the program in the background. */
function selectVariant(text: string, { language, namespace, file, command }: Variant): string {
  assert.equal(
    parseBlocks(text, language).length,
    Math.max(1, parseBlocks(text, 'go').length),
    `${namespace} lacks a program`,
  )
  let count = 0
  const stop = (): string => (count > 0 ? '<!-- run: kill -9 $(<example.pid) -->\n' : '')
  const start = (): string =>
    `<!-- background -->\n\`\`\`sh\necho $$ > example.pid; exec ${command(count++)}\n\`\`\`\n`
  const page = text
    .replaceAll(/^```(js|python|go)\n[^]*?^```\n/gm, (block, found) =>
      found === language ? `${stop()}<!-- file: ${file} -->\n${block}${start()}` : '',
    )
    // Unlike applications, plain clients do not read their namespace from the environment.
    .replace('new SchedulerClient({', `$& namespace: '${namespace}',`)
    .replace(/= Client\(".*"/, `$&, namespace="${namespace}"`)
  return `<!-- needs: python -->
<!-- run: schedctl ns create ${namespace}; export {SCHEDD,SCHEDCTL}_NAMESPACE=${namespace} -->
${page}
<!-- run: kill -9 $(<example.pid) || true -->`
}

test('the recipes work in Node, Python and Go', withColdCache, async (t) => {
  const go = await goFor(t)
  if (go === undefined) return
  const scratch = mkdtempSync(join(tmpdir(), 'schedd-recipes-'))
  t.after(() => rmSync(scratch, { recursive: true, force: true }))
  const goBlocks = recipes.flatMap(({ text }) => parseBlocks(text, 'go'))
  writeFileSync(join(scratch, 'main.go'), buildProgram(goBlocks))
  const useClient = `-require ${goModule}@v0.0.0 -replace '${goModule}=${join(root, 'clients/go')}'`
  await go.run(`go mod init recipes; go mod edit ${useClient}; go build`, scratch)

  const paths = recipes.flatMap(({ name, text }, at) =>
    [
      { language: 'js', file: 'example.mjs', command: () => 'node example.mjs' },
      { language: 'python', file: 'example.py', command: () => 'python3 example.py' },
      {
        language: 'go',
        file: 'example.go',
        command: (own: number) => `'${scratch}/recipes' ${countGoBlocksBefore(at) + own}`,
      },
    ].map((program) => {
      const namespace = `${name}-${program.language}`
      const path = join(scratch, `${namespace}.md`)
      writeFileSync(path, selectVariant(text, { ...program, namespace }))
      return path
    }),
  )
  const result = await runPages(t, paths, scratch)
  assert.ok(!result?.failure, result?.failure)
})
