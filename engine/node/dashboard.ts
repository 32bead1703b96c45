// Serves the dashboard's static files: web/ and the two packages that it uses.
//   HTTP-2. The page runs only its own code, connects only to its own node, and cannot be framed.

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
  /** By URL path. Only files present at the start are served. */
  private readonly files = new Map<string, string>()

  constructor() {
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
      const file = join(entry.parentPath, entry.name)
      const type = extname(entry.name)
      if (!entry.isFile() || types[type] === undefined || entry.name.includes('.test.')) continue
      const path = `/ui${file.slice(folder.length)}`
      this.files.set(path, file)
      // The page refers to scripts by their built names.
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
      // Files change with the node's version, so browsers must revalidate.
      'cache-control': 'no-cache',
      etag: `"${createHash('sha256').update(body).digest('base64url').slice(0, 22)}"`,
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'no-referrer',
    }
    if (type !== '.html') return { headers, body }
    return { headers: { ...headers, 'content-security-policy': policyOf(body.toString()) }, body }
  }
}

/** Allows one inline script: the import map. */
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

/** Needed only when running from the sources. */
function withoutTypes(source: string): string {
  const emitWarning = process.emitWarning.bind(process)
  // Suppress the experimental-feature warning, which an operator cannot act on.
  process.emitWarning = () => {}
  try {
    return stripTypeScriptTypes(source)
  } finally {
    process.emitWarning = emitWarning
  }
}
