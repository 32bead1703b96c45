// Tests the exit of a node that is in a call to its backup directory. A failure means that the
// operator loses the log's last lines, which say why the node stopped, or gets a wrong exit code.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'

const moduleUrl = import.meta.resolve('./exit-without-waiting.ts')
const importExit = `import { exitWithoutWaiting } from '${moduleUrl}'`

test('a log in a file gets its last lines', (t) => {
  const file = join(temporaryDirectory(t), 'log')
  const source = `${importExit}
    import { createNodeLog } from '${import.meta.resolve('#engine/node/process/log')}'
    const { logger } = createNodeLog({ log: { level: 'info' }, node: { id: 1 } })
    logger.info('this write is in progress')
    logger.fatal('this line waits for it')
    exitWithoutWaiting(77)`
  const log = openSync(file, 'a')
  const { status } = spawnSync(process.execPath, ['--input-type=module', '-e', source], {
    stdio: ['ignore', log, 'inherit'],
  })
  closeSync(log)
  assert.equal(status, 77)
  assert.match(readFileSync(file, 'utf8'), /this line waits for it/)
})

test('the exit code is kept if Node.js finds its libraries through the environment', (t) => {
  const node = join(temporaryDirectory(t), 'node')
  const script = `#!/bin/sh\n[ "$LD_LIBRARY_PATH" ] || exit 127\nexec '${process.execPath}' "$@"\n`
  writeFileSync(node, script, { mode: 0o755 })
  const source = `${importExit}
    process.execPath = '${node}'
    process.env.LD_LIBRARY_PATH = '/opt/node/lib'
    process.env.NODE_OPTIONS = '--require=./absent-agent.js'
    exitWithoutWaiting(77)`
  assert.equal(spawnSync(process.execPath, ['--input-type=module', '-e', source]).status, 77)
})
