// Asks git for the two inputs that select slow tests: a seed derived from the commit, and the
// changed paths. A source archive provides neither, and a shallow clone may lack the history.

import { spawnSync } from 'node:child_process'

export interface Change {
  /** The commit that `paths` are compared with. */
  readonly since: string | undefined
  readonly paths: readonly string[]
}

/**
 * If there is no branch point to compare with, the commits of this period before HEAD count as the
 * change.
 */
const changeSeconds = 6 * 3_600

/**
 * Derives a seed from the commit's tree, so that rewriting the history or the message keeps the
 * same test plan.
 */
export function seedOfCommit(root: string): number {
  const tree = git(root, 'rev-parse', 'HEAD^{tree}')
  return tree === undefined ? 1 : 1 + Number.parseInt(tree.slice(0, 7), 16)
}

export function findChangedPaths(root: string, wanted?: string): Change {
  const base = wanted ?? branchPoint(root) ?? earlierCommit(root)
  const since = base === undefined ? undefined : git(root, 'rev-parse', '--short', '--verify', base)
  if (since === undefined && wanted !== undefined)
    throw new Error(`--since: no commit is ${wanted}`)
  if (since === undefined) return { since, paths: [] }
  const changed = git(root, 'diff', '--name-only', '--no-renames', '-z', since, '--')
  const added = git(root, 'ls-files', '--others', '--exclude-standard', '-z')
  return { since, paths: `${changed ?? ''}\0${added ?? ''}`.split('\0').filter(Boolean) }
}

function branchPoint(root: string): string | undefined {
  const base = git(root, 'merge-base', 'HEAD', 'origin/main')
  return base === git(root, 'rev-parse', 'HEAD') ? undefined : base
}

function earlierCommit(root: string): string | undefined {
  const committedAt = git(root, 'log', '-1', '--format=%ct')
  if (committedAt === undefined) return undefined
  const before = `--min-age=${Number(committedAt) - changeSeconds}`
  // A shallow clone may end within the period.
  return (
    git(root, 'rev-list', '-1', before, 'HEAD') ??
    git(root, 'rev-list', '-1', '--max-parents=0', 'HEAD')
  )
}

function git(root: string, ...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8' })
  return status === 0 && stdout.trim() !== '' ? stdout.trim() : undefined
}
