// The commands that the scenes take from the manual. They are all read here, so that a quick test
// notices when a page no longer has one of them.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the lines of a shell block, which is counted from its section's heading. */
function readBlock(page: string, heading: string, block = 0): string[] {
  const text = readFileSync(join(import.meta.dirname, '../../../docs/operate', page), 'utf8')
  const section = text.split(/^##+ /m).find((each) => each.startsWith(`${heading}\n`)) ?? ''
  const code = [...section.matchAll(/^ *```sh\n([^]+?)```/gm)][block]?.[1]
  assert.ok(code !== undefined, `${page} has no block ${block} under "${heading}"`)
  const joined = code.replaceAll(/\\\n */g, '').trim()
  return joined.split('\n').map((line) => line.replace(/ +# .*/, '').trim())
}

/** Returns the one line that has this text. */
function pick(lines: readonly string[], text: string): string {
  const [line, ...others] = lines.filter((each) => each.includes(text))
  assert.ok(
    line !== undefined && others.length === 0,
    `one of these must have "${text}": ${lines.join('; ')}`,
  )
  return line
}

const setUp = readBlock('one-server.md', 'Set it up')
const restore = readBlock('one-server.md', 'Restore it')
const grow = readBlock('one-server.md', 'Grow to three machines')

export const oneServer = {
  install: pick(setUp, 'apt install'),
  /** The page says to add this option if webhooks go to the same machine, as ours do. */
  setUp: setUp
    .filter((line) => !line.startsWith('apt install'))
    .map((line) => line.replace(/^schedd init .*/, '$& --allow-network 127.0.0.0/8')),
  init: pick(setUp, 'schedd init'),
  health: pick(setUp, 'cluster health'),
  checkAndCreateKey: readBlock('one-server.md', 'Set it up', 1),
  restore: restore.filter((line) => !line.includes('cluster resume')),
  resume: pick(restore, 'cluster resume'),
  joinToken: pick(grow, 'schedd join-token'),
  join: pick(grow, 'schedd join TOKEN'),
  healthAfterJoin: pick(grow, 'cluster health'),
} as const

export const install = {
  withoutDebian: readBlock('install.md', 'Without Debian'),
} as const

export const backup = {
  verify: readBlock('backup.md', 'Verify'),
} as const

export const restoring = {
  moveFilesAway: readBlock('restore.md', 'Restore'),
} as const

export const upgrade = {
  prepare: readBlock('upgrade.md', 'Prepare'),
  upgrade: readBlock('upgrade.md', 'Upgrade'),
  rollBack: [...readBlock('upgrade.md', 'Roll back'), ...readBlock('upgrade.md', 'Roll back', 1)],
  finalize: readBlock('upgrade.md', 'Finalize'),
} as const

const image = readBlock('containers.md', 'Build the image')

export const containers = {
  loadImage: [pick(image, 'image='), pick(image, 'docker-daemon:')],
  compose: readBlock('containers.md', 'Docker Compose'),
} as const
