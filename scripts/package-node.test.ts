// Tests the download of Node's own archive, from a local server with the layout of Node's site. A
// failure means that a release could carry a Node other than the published one.
// Run: slow

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { filesIn, write } from './package-files.ts'
import { fetchOfficialNode, nodeVersion } from './package-node.ts'

test('an archive is unpacked only if its checksum is published under its name', async (t) => {
  const scratch = mkdtempSync(join(tmpdir(), 'schedd-node-'))
  t.after(() => rmSync(scratch, { recursive: true }))
  const stem = `node-v${nodeVersion}-linux-arm64`
  for (const file of ['bin/node', 'bin/npm', 'LICENSE']) write(join(scratch, stem, file), file)
  const archive = execFileSync('tar', ['-cz', '-C', scratch, stem])
  const sha256 = hash('sha256', archive)
  let sums = `${'0'.repeat(64)}  ${stem}.tar.gz\n${sha256}  another.tar.gz\n`
  const server = createServer(({ url }, response) => {
    if (url === `/v${nodeVersion}/SHASUMS256.txt`) response.end(sums)
    else if (url === `/v${nodeVersion}/${stem}.tar.gz`) response.end(archive)
    else response.writeHead(404).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const site = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`

  await assert.rejects(fetchOfficialNode('arm64', scratch, site), /not in SHASUMS256/)
  await assert.rejects(fetchOfficialNode('x64', scratch, site), /404.*--node conda-forge/s)
  sums = `${sha256}  ${stem}.tar.gz\n`
  const { folder, ingredients } = await fetchOfficialNode('arm64', scratch, site)
  assert.deepEqual(filesIn(folder), ['LICENSE', 'bin/node'])
  assert.equal(ingredients[0]?.sha256, sha256)
})
