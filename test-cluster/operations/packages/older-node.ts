// Runs commands on a real Node that is too old for schedd.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { delimiter } from 'node:path'
import type { TestContext } from 'node:test'
import { condaPackages } from '#test-cluster/rig/servers/conda-packages'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'

/** Asserts that each command fails, and prints nothing but the sentence that asks for Node 26. */
export async function assertRefusesOlderNode(
  t: TestContext,
  cwd: string,
  commands: readonly (readonly string[])[],
): Promise<void> {
  const folder = await orSkip(t, condaPackages('node-24', ['nodejs=24']))
  if (folder === undefined) return
  const env = { PATH: [folder, process.env['PATH']].join(delimiter) }
  for (const [file = '', ...args] of commands) {
    const { status, stdout, stderr } = spawnSync(file, args, { cwd, env, encoding: 'utf8' })
    const sentence = /^(setup: )?schedd needs Node 26 or later, but this is v24\.\d+\.\d+\.\n$/
    assert.match(stdout + stderr, sentence)
    assert.notEqual(status, 0, file)
  }
}
