// Serves the dashboard's files, compressed.
//   HTTP-2. The page runs only its own code, connects only to its own node, and cannot be framed.

import { createHash } from 'node:crypto'
import { extname } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { loadBundle, readSourceStamp } from './dashboard-bundle.ts'

export interface DashboardFile {
  readonly headers: Readonly<Record<string, string>>
  readonly body: Buffer
}

/** Matches the URL path of any file but index.html, and captures the file's name. */
const filePath = /^\/ui\/([\w-]+\.(?:js|css|svg))$/

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.js': 'text/javascript; charset=utf-8',
}

const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

type Encodings = Readonly<Record<'identity' | 'gzip', DashboardFile>>

interface Loaded {
  readonly stamp: number
  readonly files: ReadonlyMap<string, Encodings>
}

export class Dashboard {
  private loaded: Loaded | undefined
  /** The load in progress, which concurrent requests share. */
  private loading: Promise<Loaded> | undefined

  /**
   * Returns the file for a URL path, or undefined if there is none. `accepted` is the request's
   * Accept-Encoding header.
   */
  async read(path: string, accepted = ''): Promise<DashboardFile | undefined> {
    const name = path === '/' ? 'index.html' : filePath.exec(path)?.[1]
    if (name === undefined) return undefined
    this.loading ??= this.load().finally(() => (this.loading = undefined))
    const { files } = await this.loading
    const takesGzip = /\bgzip\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))/i.test(accepted)
    return files.get(name)?.[takesGzip ? 'gzip' : 'identity']
  }

  private async load(): Promise<Loaded> {
    const stamp = await readSourceStamp()
    if (this.loaded?.stamp === stamp) return this.loaded
    const files = new Map<string, Encodings>()
    for (const [name, body] of await loadBundle()) {
      const compressed = await promisify(gzip)(body, { level: 9 })
      files.set(name, {
        identity: buildFileResponse(name, body, {}),
        gzip: buildFileResponse(name, compressed, { 'content-encoding': 'gzip' }),
      })
    }
    this.loaded = { stamp, files }
    return this.loaded
  }
}

function buildFileResponse(
  name: string,
  body: Buffer,
  more: DashboardFile['headers'],
): DashboardFile {
  const headers = {
    'content-type': types[extname(name)] ?? '',
    // Files change with the node's version, so browsers must revalidate.
    'cache-control': 'no-cache',
    vary: 'accept-encoding',
    etag: `"${createHash('sha256').update(body).digest('base64url').slice(0, 22)}"`,
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
    'content-security-policy': policy,
    ...more,
  }
  return { headers, body }
}
