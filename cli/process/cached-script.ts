// Runs a CommonJS file with V8's code cache. Node's own compile cache is taken before a file runs,
// so it holds only the top level, and each process compiles every function again. This one is taken
// after a command has run, and so holds the functions that the command has used.

import type { Script } from 'node:vm'

// An `import` of these would evaluate all their lazy exports, which loads further modules.
const fs = process.getBuiltinModule('node:fs')
const vm = process.getBuiltinModule('node:vm')
const { createRequire } = process.getBuiltinModule('node:module')
const path = process.getBuiltinModule('node:path')
const { crc32 } = process.getBuiltinModule('node:zlib')

/** A cache file has a checksum, a line that names the commands, and then V8's data. */
const checksumBytes = 4

interface Cache {
  readonly commands: readonly string[]
  readonly data: Buffer
}

export class CachedScript {
  readonly exports: unknown
  /** The commands whose functions the cache holds. It is empty if the cache could not be used. */
  readonly cachedCommands: readonly string[]
  readonly #script: Script
  readonly #cacheFile: string | undefined
  readonly #buildHash: number

  /** The file must be ASCII, and its first line must change whenever its code does. */
  constructor(file: string, cacheFile: string | undefined) {
    const code = fs.readFileSync(file, 'latin1')
    this.#cacheFile = cacheFile
    this.#buildHash = crc32(code.slice(0, code.indexOf('\n')))
    const cache = this.#readCache()
    const source = `(function (module, require, __dirname) {${code}\n})`
    this.#script = new vm.Script(source, { filename: file, cachedData: cache?.data })
    this.cachedCommands = cache && !this.#script.cachedDataRejected ? cache.commands : []
    const module = { exports: {} }
    const run = this.#script.runInThisContext() as (...scope: unknown[]) => void
    run(module, createRequire(file), path.dirname(file))
    this.exports = module.exports
  }

  /** Adds the functions that have run to the cache, unless it already has this command's. */
  remember(command: string): void {
    const path = this.#cacheFile
    if (path === undefined || this.cachedCommands.includes(command)) return
    const temporary = `${path}.${process.pid}`
    try {
      // Open the file first, so that a read-only folder does not cost the serialization each time.
      // It must be new, because an existing name may be a link to some other file.
      withFile(temporary, 'wx', (descriptor) => {
        const line = Buffer.from(`${JSON.stringify([...this.cachedCommands, command])}\n`)
        const content = Buffer.concat([line, this.#script.createCachedData()])
        const checksum = Buffer.alloc(checksumBytes)
        checksum.writeUInt32LE(crc32(content, this.#buildHash))
        fs.writeFileSync(descriptor, Buffer.concat([checksum, content]))
      })
      fs.renameSync(temporary, path)
    } catch {
      // Without a cache, commands only start more slowly.
      fs.unlink(temporary, () => {})
    }
  }

  #readCache(): Cache | undefined {
    try {
      const stored = withFile(this.#cacheFile ?? '', 'r', readIfPrivate)
      if (stored === undefined) return undefined
      const content = stored.subarray(checksumBytes)
      // V8 checks only its own version and the source's length. It would run damaged code, or that
      // of another build.
      if (stored.readUInt32LE() !== crc32(content, this.#buildHash)) return undefined
      const lineEnd = content.indexOf('\n')
      const commands = JSON.parse(content.toString('utf8', 0, lineEnd)) as string[]
      return { commands, data: content.subarray(lineEnd + 1) }
    } catch {
      return undefined
    }
  }
}

function withFile<T>(file: string, flags: string, use: (descriptor: number) => T): T {
  const descriptor = fs.openSync(file, flags, 0o600)
  try {
    return use(descriptor)
  } finally {
    fs.closeSync(descriptor)
  }
}

/** The cache is executed, so nobody but this user may have been able to write it. */
function readIfPrivate(descriptor: number): Buffer | undefined {
  const { uid, mode } = fs.fstatSync(descriptor)
  const isPrivate = uid === process.geteuid?.() && (mode & 0o022) === 0
  return isPrivate ? fs.readFileSync(descriptor) : undefined
}
