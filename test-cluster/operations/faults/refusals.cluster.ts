// Checks that a misconfigured or damaged node refuses to start, and says why and what to do.
// engine/kernel/config.test.ts has the messages for each kind of wrong setting.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import test from 'node:test'
import type { NodeProcess } from '#cli/local-cluster'
import { clusterFor, within } from '#test-cluster/rig/cluster-fixture'

interface Config {
  node: { id: number; dataDirectory: string }
  cluster: { name: string; nodes: { id: number; client: string; peer: string; admin: string }[] }
  [section: string]: object
}

function changeConfig(process: NodeProcess, change: (config: Config) => void): void {
  const config = JSON.parse(readFileSync(process.configPath, 'utf8')) as Config
  change(config)
  writeFileSync(process.configPath, JSON.stringify(config))
}

/** Starts the node and returns its exit code and error. Fails if it does not exit. */
async function refusalOf(process: NodeProcess): Promise<{ code: number | string; error: string }> {
  process.start()
  const line = await within(
    60_000,
    `the refusal of node ${process.id}`,
    Promise.race([process.event('refused'), process.event('fatal')]),
  )
  const code = await within(60_000, `the end of node ${process.id}`, process.ended())
  return { code, error: String(line['error']) }
}

/** Tries to start with a changed configuration, and then restores the original. */
async function refusalWith(
  process: NodeProcess,
  change: (config: Config) => void,
): Promise<{ code: number | string; error: string }> {
  const before = readFileSync(process.configPath)
  changeConfig(process, change)
  const refusal = await refusalOf(process)
  writeFileSync(process.configPath, before)
  return refusal
}

const alone = { nodes: 1, shards: 1 } as const

test('a node refuses to start if it cannot run safely', async (t) => {
  const cluster = await clusterFor(t, alone)
  const process = cluster.process(1)
  const dataDirectory = join(process.directory, 'data')

  await t.test('a wrong setting gives exit code 78, the field and the remedy', async () => {
    const { code, error } = await refusalWith(process, (c) => (c['timing'] = { tik: 5 }))
    assert.equal(code, 78)
    assert.match(error, /timing: .*no setting tik here; remove it/)
  })

  await t.test('a missing configuration file gives exit code 78', async () => {
    const other = (await clusterFor(t, alone)).process(1)
    rmSync(other.configPath)
    const { code, error } = await refusalOf(other)
    assert.equal(code, 78)
    assert.match(error, /schedd\.json: can not be read .*--config/)
  })

  // systemd restarts a node after exit code 1, so a disk that is mounted late does no harm.
  await t.test('a data directory that is not a folder gives exit code 1', async () => {
    writeFileSync(dataDirectory, '')
    const { code, error } = await refusalOf(process)
    assert.equal(code, 1)
    assert.match(error, /^node\.dataDirectory: .* can not be used as a folder to write to/)
    rmSync(dataDirectory)
  })

  await t.test('a port that is taken is reported with its address', async () => {
    const node = cluster.nodes[0]
    assert.ok(node !== undefined)
    for (const address of [node.client, node.peer, node.admin]) {
      const server = createServer()
      server.listen(Number(address.split(':')[1]), '127.0.0.1')
      await once(server, 'listening')
      const { code, error } = await refusalOf(process)
      assert.equal(code, 1, address)
      assert.ok(error.includes(address), `${error} names ${address}`)
      await new Promise((resolve) => server.close(resolve))
    }
  })

  await t.test('a data directory that another process uses is refused', async () => {
    await cluster.start()
    const second = await clusterFor(t, alone)
    const inUse = await refusalWith(
      second.process(1),
      (c) => (c.node.dataDirectory = dataDirectory),
    )
    assert.equal(inUse.code, 1)
    assert.match(inUse.error, new RegExp(`in use by process ${process.pid}: .*Stop that process`))
    assert.ok(process.running)
  })

  // Otherwise a node could take part under another's name, and vote twice.
  await t.test('the data directory of another cluster or node is refused', async () => {
    await process.kill()
    const otherCluster = await refusalWith(process, (c) => (c.cluster.name = 'other'))
    assert.equal(otherCluster.code, 78)
    assert.match(
      otherCluster.error,
      /belongs to node 1 of cluster "local", .*node 1 of cluster "other"/,
    )
    const otherNode = await refusalWith(process, (c) => {
      c.node.id = 2
      Object.assign(c.cluster.nodes[0] ?? {}, { id: 2 })
    })
    assert.equal(otherNode.code, 78)
    assert.match(otherNode.error, /belongs to node 1 of .*this is node 2 .*Correct the node id/)
  })

  await t.test('a node with the only replica does not start without its log', async () => {
    const folder = join(dataDirectory, 'wal')
    renameSync(folder, `${folder}.away`)
    for (let starts = 0; starts < 2; starts += 1) {
      const { code, error } = await refusalOf(process)
      assert.equal(code, 78)
      assert.match(error, /log .*(?:is missing|ends at|was lost).*one replica of each shard/)
    }
    rmSync(folder, { recursive: true })
    renameSync(`${folder}.away`, folder)
  })

  await t.test('the node starts once everything is put right', () => cluster.start())
})
