// Runs the parts of a release's check in a checkout, and remembers the last result of each.
//   RELEASE-1. A result names the commit that was tested. If the checkout differed from that commit
//       before or after a part, nothing is recorded.
//   RELEASE-2. A pass counts only on the current commit, unless the caller accepts earlier ones.

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  createWriteStream,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { formatCommand, type Part } from './check-parts.ts'

interface Result {
  readonly commit: string
  readonly command: string
  readonly hasPassed: boolean
  readonly minutes: number
}

/** With these variables, a part would test other packages or seeds than those of the commit. */
const ignoredVariables = ['RELEASE_PACKAGES', 'SCHEDD_TEST_BUNDLE', 'SEED', 'SEEDS']
const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

export class CheckRefusal extends Error {}

export class ReleaseCheck {
  /** This folder has the results, and the output of each part. */
  readonly folder: string
  readonly #checkout: string
  readonly #commit: string
  readonly #acceptedCommits: ReadonlySet<string>
  readonly #resultsFile: string

  /** With `since`, a pass also counts on that commit, and on those between it and the current one. */
  constructor(checkout: string, since = 'HEAD') {
    this.#checkout = checkout
    this.folder = join(checkout, '.schedd', 'release-check')
    this.#resultsFile = join(this.folder, 'results.json')
    this.#commit = this.#git('rev-parse', 'HEAD')
    this.#acceptedCommits = new Set(this.#listCommitsSince(since))
  }

  hasPassed(part: Part): boolean {
    const result = this.#readResults()[part.name]
    return result?.hasPassed === true && this.#acceptedCommits.has(result.commit)
  }

  /** Drops the results of parts that must be repeated, so that an interruption leaves them due. */
  forget(parts: readonly Part[]): void {
    this.#requireUnchangedCheckout()
    const results = this.#readResults()
    for (const { name } of parts) delete results[name]
    this.#writeResults(results)
  }

  /** Runs the part, and gives its output to `print` as well as to its log. */
  async run(part: Part, print: (chunk: Buffer) => void): Promise<void> {
    this.#requireUnchangedCheckout()
    mkdirSync(this.folder, { recursive: true })
    const startedAt = performance.now()
    const log = createWriteStream(join(this.folder, `${part.name}.log`))
    const [program, ...words] = part.command
    const inherited = Object.entries(process.env).filter(
      ([name]) => !ignoredVariables.includes(name),
    )
    const child = spawn(program, words, {
      cwd: this.#checkout,
      env: { ...Object.fromEntries(inherited), ...part.env },
      stdio: ['ignore', 'pipe', 'pipe'],
      // With a process group of its own, the part can be stopped together with all that it starts.
      detached: true,
    })
    let isInterrupted = false
    const interrupt = (signal: NodeJS.Signals): void => {
      isInterrupted = true
      signalGroup(child.pid, signal)
    }
    for (const signal of stopSignals) process.on(signal, interrupt)
    for (const output of [child.stdout, child.stderr]) {
      output.on('data', print).pipe(log, { end: false })
    }
    const [code] = (await once(child, 'close')) as [number | null]
    for (const signal of stopSignals) process.off(signal, interrupt)
    await once(log.end(), 'close')
    if (isInterrupted) throw new CheckRefusal(`The part ${part.name} was interrupted.`)
    this.#requireUnchangedCheckout()
    const minutes = Math.round((performance.now() - startedAt) / 60_000)
    const command = formatCommand(part)
    const result = { commit: this.#commit, command, hasPassed: code === 0, minutes }
    this.#writeResults({ ...this.#readResults(), [part.name]: result })
  }

  /** Returns one line that says how the part last ended, and on which commit. */
  describe(part: Part): string {
    const result = this.#readResults()[part.name]
    const name = part.name.padEnd(18)
    if (result === undefined) return `${name}not run`
    const { commit, minutes, command } = result
    const verdict = this.hasPassed(part) ? 'passed' : result.hasPassed ? 'outdated' : 'FAILED'
    const time = `${minutes} min`.padStart(8)
    return `${name}${verdict.padEnd(9)}${commit.slice(0, 9)}${time}  ${command}`
  }

  #listCommitsSince(since: string): string[] {
    let first: string
    try {
      first = this.#git('rev-parse', '--verify', '--end-of-options', `${since}^{commit}`)
      this.#git('merge-base', '--is-ancestor', first, 'HEAD')
    } catch {
      throw new CheckRefusal(`--since must name an ancestor of the current commit, not "${since}".`)
    }
    return [first, ...this.#git('rev-list', '--ancestry-path', `${first}..HEAD`).split('\n')]
  }

  #requireUnchangedCheckout(): void {
    const changes = this.#git('status', '--short')
    if (changes !== '') throw new CheckRefusal(`Commit or remove these changes first:\n${changes}`)
    if (this.#git('rev-parse', 'HEAD') !== this.#commit) {
      throw new CheckRefusal('The current commit has changed during the check. Run it again.')
    }
  }

  #readResults(): Record<string, Result> {
    if (!existsSync(this.#resultsFile)) return {}
    return JSON.parse(readFileSync(this.#resultsFile, 'utf8')) as Record<string, Result>
  }

  #writeResults(results: Record<string, Result>): void {
    mkdirSync(this.folder, { recursive: true })
    // An interruption must not leave half a file.
    writeFileSync(`${this.#resultsFile}.tmp`, `${JSON.stringify(results, undefined, 2)}\n`)
    renameSync(`${this.#resultsFile}.tmp`, this.#resultsFile)
  }

  #git(...words: string[]): string {
    return execFileSync('git', words, {
      cwd: this.#checkout,
      encoding: 'utf8',
      stdio: 'pipe',
    }).trimEnd()
  }
}

function signalGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal)
  } catch {
    // The group has already ended.
  }
}
