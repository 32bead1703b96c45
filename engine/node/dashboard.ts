// The dashboard's files, as browsers take them: what lies in web/, and the two packages it uses.
// Owns: which paths there are, and the headers that bind the page.  Does not: know what it shows.
//   HTTP-2. The page runs no code but its own, talks to nobody but the node that it came from, and
//       is in nobody's frame.

import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { stripTypeScriptTypes } from 'node:module'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

export interface DashboardFile {
  readonly headers: Readonly<Record<string, string>>
  readonly body: Buffer
}

const folder = join(import.meta.dirname, '..', '..', 'web')

/** Names under /ui/lib/, as the page's import map has them. */
const packages: Readonly<Record<string, string>> = {
  'preact.js': 'preact',
  'preact-hooks.js': 'preact/hooks',
  'uplot.js': 'uplot/dist/uPlot.esm.js',
  'uplot.css': 'uplot/dist/uPlot.min.css',
}

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.js': 'text/javascript; charset=utf-8',
  '.mjs': 'text/javascript; charset=utf-8',
  '.ts': 'text/javascript; charset=utf-8',
}

export class Dashboard {
  /** By path. Only what was there at the start is given out. */
  private readonly files = new Map<string, string>()

  constructor() {
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
      const file = join(entry.parentPath, entry.name)
      const type = extname(entry.name)
      if (!entry.isFile() || types[type] === undefined || entry.name.includes('.test.')) continue
      const path = `/ui${file.slice(folder.length)}`
      this.files.set(path, file)
      // The page names the script as it is called once it is built.
      if (type === '.ts') this.files.set(path.replace(/\.ts$/, '.js'), file)
    }
    for (const [name, specifier] of Object.entries(packages)) {
      this.files.set(`/ui/lib/${name}`, fileURLToPath(import.meta.resolve(specifier)))
    }
    this.files.set('/', join(folder, 'index.html'))
  }

  /** Undefined: there is no such file. */
  async read(path: string): Promise<DashboardFile | undefined> {
    const file = this.files.get(path)
    if (file === undefined) return undefined
    const source = await readFile(file)
    const type = extname(file)
    const body = type === '.ts' ? Buffer.from(withoutTypes(source.toString())) : source
    const headers = {
      'content-type': types[type] ?? '',
      // The files of a node change with its version: they are asked for each time.
      'cache-control': 'no-cache',
      etag: `"${createHash('sha256').update(body).digest('base64url').slice(0, 22)}"`,
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'no-referrer',
    }
    if (type !== '.html') return { headers, body }
    return { headers: { ...headers, 'content-security-policy': policyOf(body.toString()) }, body }
  }
}

/** Allows the one script that stands in the page itself: the map of its imports. */
function policyOf(html: string): string {
  const map = /<script type="importmap">([^]*?)<\/script>/.exec(html)?.[1] ?? ''
  const hash = createHash('sha256').update(map).digest('base64')
  const rules = [
    "default-src 'none'",
    `script-src 'self' 'sha256-${hash}'`,
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ]
  return rules.join('; ')
}

/** Only where the sources are run as they are; what is built has no types. */
function withoutTypes(source: string): string {
  const emitWarning = process.emitWarning.bind(process)
  // It warns that it may change; an operator can do nothing about that.
  process.emitWarning = () => {}
  try {
    return stripTypeScriptTypes(source)
  } finally {
    process.emitWarning = emitWarning
  }
}
