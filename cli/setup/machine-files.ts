// Manages the paths, owners and permissions of the files that `schedd init` and `schedd join`
// write.
//   SETUP-1. A file appears whole or not at all, and no key and no data is ever replaced. So a
//       command that was interrupted can be run again.

import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { Document, isMap, isSeq } from 'yaml'
import { defined } from '#base/assert'
import { loadConfig, type NodeConfig, parseConfig, setupTools } from '#engine'
import { readDamagedText } from '#proto/text'
import { errorMessage, UsageError } from '../process/failure.ts'

const { keyFileNames } = setupTools

/** The example configuration, which the Debian package installs in place of a real one. */
const exampleFile = join(import.meta.dirname, '..', '..', 'deploy', 'schedd.yaml')
const heading = ' Yours to edit. "schedd --check-config" checks it and shows every setting.'
const furtherHeading = ' The settings of all nodes of this machine are in schedd.yaml.'

/**
 * The file with a random value that this machine sends along with its join token. It binds the
 * token to this machine, so that only this machine can retry with it (TLS-4). It is deleted after
 * the join.
 */
export const claimName = 'join.claim'

/**
 * Returns the suffix for a node's file names. `ordinal` numbers the nodes of one machine from 1,
 * regardless of their ids.
 */
export const suffixOf = (ordinal: number): string => (ordinal === 1 ? '' : `-${ordinal}`)

export class MachineFiles {
  readonly directory: string
  /**
   * The system user `schedd`. If it is undefined, all files belong to the user who runs the
   * command.
   */
  readonly user = findServiceUser()

  constructor(directory: string) {
    this.directory = resolve(directory)
  }

  /** Creates the directory, and fails early if it is not writable. */
  prepare(): void {
    try {
      if (fs.mkdirSync(this.directory, { recursive: true })) fs.chmodSync(this.directory, 0o755)
      fs.accessSync(this.directory, fs.constants.W_OK)
    } catch (error) {
      const remedy = 'run this as root, or give --directory and --data-directory'
      throw new UsageError(`${this.directory} can not be written`, errorMessage(error), remedy)
    }
  }

  pathOf(name: string): string {
    return join(this.directory, name)
  }

  has(name: string): boolean {
    return fs.existsSync(this.pathOf(name))
  }

  read(name: string): string {
    return fs.readFileSync(this.pathOf(name), 'utf8')
  }

  /**
   * Writes a file unless it exists, and returns its contents. A key is thus never replaced
   * (SETUP-1).
   */
  writeIfMissing(name: string, text: string): string {
    if (this.has(name)) this.#protect(this.pathOf(name), name)
    else this.write(name, text)
    return this.read(name)
  }

  configFile(ordinal: number): string {
    return this.pathOf(`schedd${suffixOf(ordinal)}.yaml`)
  }

  /**
   * Loads a node's configuration. Returns undefined if the file is missing or is the package's
   * unchanged example.
   */
  config(ordinal: number): NodeConfig | undefined {
    const file = this.configFile(ordinal)
    if (!fs.existsSync(file)) return undefined
    const text = readProtectedFile(file)
    if (fs.existsSync(exampleFile) && text === readProtectedFile(exampleFile)) return undefined
    const config = runWithUsageErrors(() => loadConfig(file, {}))
    if (config.tls?.authorityKeyFile !== undefined && config.access !== undefined) return config
    throw new UsageError(
      `${file} was not made by "schedd init" or "schedd join"`,
      'it may belong to a cluster, so nothing was changed',
      'move it away if no node uses it',
    )
  }

  firstConfig(): NodeConfig {
    return defined(this.config(1), 'the first node is set up before all else')
  }

  /** Works like `firstConfig`, for commands that do not set up the machine themselves. */
  requireFirstConfig(): NodeConfig {
    const config = this.config(1)
    if (config !== undefined) return config
    const why = `"schedd init" or "schedd join" has not written ${this.configFile(1)}`
    throw new UsageError('this machine is in no cluster', why, 'run this on one that is')
  }

  writeFirstConfig(settings: object): NodeConfig {
    const config = runWithUsageErrors(() => parseConfig(settings, this.configFile(1)))
    this.rewriteConfig(1, buildDocument(settings, heading))
    return config
  }

  /** Writes the few settings in which a further node differs from the first. */
  writeFurtherConfig(ordinal: number, settings: object): NodeConfig {
    this.rewriteConfig(ordinal, buildDocument(settings, furtherHeading))
    return defined(this.config(ordinal), 'the file was just written')
  }

  rewriteConfig(ordinal: number, document: Document): void {
    this.write(`schedd${suffixOf(ordinal)}.yaml`, document.toString({ lineWidth: 0 }))
  }

  /** Builds the sections of a configuration that refer to the key files. */
  keySettings(names: readonly string[] | undefined) {
    const authorityFile = this.pathOf(keyFileNames.authority)
    const authorityKeyFile = this.pathOf(keyFileNames.authorityKey)
    const oldKeyFiles = fs
      .readdirSync(this.directory)
      .filter((name) => setupTools.oldSecretsKeyForm.test(name))
      .map((name) => this.pathOf(name))
    return {
      tls: { authorityFile, authorityKeyFile, ...(names && { names }) },
      access: { rootKeyFile: this.pathOf(keyFileNames.rootKey) },
      secrets: {
        ...(this.has(keyFileNames.secretsKey) && { keyFile: this.pathOf(keyFileNames.secretsKey) }),
        ...(oldKeyFiles.length > 0 && { oldKeyFiles }),
      },
    }
  }

  /**
   * Creates a data directory, and makes the service's user the owner of all that is in it.
   */
  makeDataDirectory(path: string): void {
    fs.mkdirSync(dirname(path), { recursive: true })
    fs.mkdirSync(path, { recursive: true, mode: 0o700 })
    fs.chmodSync(path, 0o700)
    if (this.user === undefined) return
    const { uid, gid } = this.user
    fs.chownSync(path, uid, gid)
    const giveEntries = (folder: string): void => {
      for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
        // Links are not followed, because they may lead out of the directory.
        if (entry.isDirectory()) giveEntries(join(folder, entry.name))
        fs.lchownSync(join(folder, entry.name), uid, gid)
      }
    }
    giveEntries(path)
  }

  /** Writes or replaces a file that the service reads. */
  write(name: string, text: string): void {
    writeWholeFile(this.pathOf(name), text, (temporary) => this.#protect(temporary, name))
  }

  /** Sets a file's owner and mode so that the service can read it but not change it. */
  #protect(path: string, name: string): void {
    if (this.user !== undefined) fs.chownSync(path, 0, this.user.gid)
    const secretMode = this.user === undefined ? 0o600 : 0o640
    fs.chmodSync(path, name === keyFileNames.authority ? 0o644 : secretMode)
  }
}

function buildDocument(settings: object, comment: string): Document {
  const document = new Document(settings, { aliasDuplicateObjects: false })
  document.commentBefore = comment
  const nodes = document.getIn(['cluster', 'nodes'])
  for (const node of isSeq(nodes) ? nodes.items : []) if (isMap(node)) node.flow = true
  return document
}

/** Writes a file atomically and durably. Only its owner can read it, unless `share` allows. */
export function writeWholeFile(path: string, text: string, share?: (path: string) => void): void {
  const temporary = join(dirname(path), `.${basename(path)}.new`)
  try {
    fs.rmSync(temporary, { force: true })
    fs.writeFileSync(temporary, text, { mode: 0o600, flag: 'wx', flush: true })
    share?.(temporary)
    fs.renameSync(temporary, path)
    const folder = fs.openSync(dirname(path), 'r')
    fs.fsyncSync(folder)
    fs.closeSync(folder)
  } catch (error) {
    const remedy = 'check the folder and its disk, and run this again'
    throw new UsageError(`${path} can not be written`, errorMessage(error), remedy)
  }
}

export function assertNoData(path: string): void {
  const names = fs.existsSync(path) ? fs.readdirSync(path) : []
  const found = names.find((name) => name !== 'lost+found')
  if (found === undefined) return
  throw new UsageError(
    `${path} is not empty`,
    `it holds ${found}, and may have the last copy of tasks`,
    'move it away, or give another --data-directory',
  )
}

/** Calls `read`, and treats its errors like {@link rethrowAsUsageError}. */
export function runWithUsageErrors<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    return rethrowAsUsageError(error)
  }
}

/** Turns the engine's errors about a configuration or a data directory into usage errors. */
export function rethrowAsUsageError(error: unknown): never {
  if (!/^(Config|DataDirectory)Error$/.test((error as Error).name)) throw error
  throw new UsageError(
    errorMessage(error),
    'a node could not start with this setup',
    'correct it and run this again',
  )
}

export function readProtectedFile(file: string): string {
  try {
    return readDamagedText(fs.readFileSync(file))
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
    const remedy = isMissing ? 'correct the path' : 'run this as root'
    throw new UsageError(`${file} can not be read`, errorMessage(error), remedy)
  }
}

function findServiceUser(): { readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined
  const { status, stdout } = spawnSync('getent', ['passwd', 'schedd'], { encoding: 'utf8' })
  if (status !== 0) return undefined
  const [, , uid, gid] = stdout.split(':')
  return { uid: Number(uid), gid: Number(gid) }
}
