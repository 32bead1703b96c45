// Runs the commands of docs/operate/upgrade.md on a mixed cluster. Each command uses the schedctl
// that its machine has at that moment, and `apt install` restarts the node as the named version.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { version } from '#engine/kernel/version'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { runSchedctl } from '../rig/reused-schedctl.ts'
import type { MixedCluster } from './mixed-cluster.ts'
import { rootKey } from './node-at.ts'
import { lastRelease } from './released-program.ts'

const page = readFileSync(join(import.meta.dirname, '../../docs/operate/upgrade.md'), 'utf8')
/** Less than the page's `--wait`, so that a failure names its command before the test times out. */
const commandMsMax = 120_000

/** Returns the lines of a section's code block. */
export function readCommands(heading: string, block = 0): string[] {
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? ''
  const text = [...section.matchAll(/^```sh.*\n([^`]+)```/gm)][block]?.[1]
  assert.ok(text !== undefined, `the page has no block ${block} under "${heading}"`)
  return text.trim().split('\n')
}

/** Runs commands of the page on a machine, and returns what the last schedctl printed. */
export async function follow(
  mixed: MixedCluster,
  id: number,
  lines: readonly string[],
): Promise<string> {
  let printed = ''
  for (const line of lines) {
    if (line.startsWith('apt ')) await aptInstall(mixed, id, line)
    else {
      const { code, output } = await schedctl(mixed, id, line)
      assert.equal(code, 0, `machine ${id}: ${line}\n${output}`)
      printed = output
    }
  }
  return printed
}

/**
 * Simulates `apt install`. Where the page names the last release, this installs the cluster's
 * original version.
 */
async function aptInstall({ install }: MixedCluster, id: number, line: string): Promise<void> {
  const named = /\/schedd_([^_]+)_/.exec(line)?.[1]
  assert.ok(
    named === version || named === lastRelease.version,
    `${line}: neither the last release nor this version`,
  )
  await install(id, named === version ? 'new' : 'released')
}

/** Runs the schedctl of machine `id` against the node on machine `at`. */
export async function schedctl(
  mixed: MixedCluster,
  id: number,
  line: string,
  at: number = id,
): Promise<{ code: unknown; output: string }> {
  const { cluster, folders, versionOf } = mixed
  // A health check that never passes has to say why before the test times out.
  const [program, ...words] = line.replace('--wait 5m', '--wait 100s').split(' ')
  assert.equal(program, 'schedctl')
  const args = words.map((word) => {
    if (!word.startsWith('/')) return word
    mkdirSync(join(cluster.directory, word), { recursive: true })
    return join(cluster.directory, word)
  })
  const env = {
    SCHEDCTL_ENDPOINTS: cluster.endpoints[at - 1],
    SCHEDCTL_API_KEY: rootKey,
    SCHEDCTL_CONFIG: join(cluster.directory, 'schedctl.yaml'),
    SCHEDCTL_TIMEOUT: '30s',
    ...compileCache,
  }
  if (versionOf(id) === 'new') {
    const { code, stdout, stderr } = await runSchedctl(mixed.t, args, env)
    return { code, output: stdout + stderr }
  }
  const main = join(folders.released, 'cli/main.ts')
  return await new Promise((resolve) => {
    execFile(
      process.execPath,
      [main, ...args],
      { env, timeout: commandMsMax },
      (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : error.code, output: stdout + stderr }),
    )
  })
}
