// Times a backup of an aged store, and then the moves of some of its replicas to a new node.

import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { ProcessCluster } from '#cli/local-cluster'
import type { MessageOutputs } from '#proto'
import type { Figure } from '../distribution.ts'
import type { Lab } from '../lab.ts'
import type { Scenario } from '../scenario.ts'
import { countDefault } from '../scenarios/midnight.ts'
import { AgedLab, agedNodeArguments } from './aged-lab.ts'
import { buildResult, waitUntilIdle } from './restarts.ts'
import { dayMs, stoppedMs } from './shape.ts'

/** They move in turn, so each but the first runs beside the deletion of an old replica. */
const movedShards = [1, 2, 3, 4]

export const agedTransfer: Scenario = {
  name: 'aged-transfer',
  summary: 'a backup of an aged store, and moves of its replicas to a new node',
  isLong: true,
  nodeArguments: agedNodeArguments,
  async run(lab, options) {
    const { tasks: midnight = countDefault, stored: history = 3_000_000 } = options
    using aged = await AgedLab.prepare(lab, { history, midnight, backlog: 0 }, options)
    // No task is due or expires at this time.
    await aged.start(stoppedMs - dayMs)
    const { client } = lab
    const { count } = await client.countTasks({})
    const measure = async (name: string, act: () => Promise<void>): Promise<Figure[]> => {
      if (!options.smoke) await waitUntilIdle(lab)
      aged.prepareCache()
      await options.barrier.wait()
      return await timeAction(lab, name, act)
    }
    const location = join(lab.cluster.directory, 'backups')
    mkdirSync(location)
    const figures = await measure('backup', async () =>
      awaitSuccess(lab, await client.call('CreateBackup', { location })),
    )
    const [backup] = (await client.call('ListBackups', { location })).backups
    figures.push({ name: 'backup: size', value: Number(backup?.sizeBytes) / 2 ** 20, unit: 'MiB' })
    const toNodeId = await addNode(lab, aged)
    const move = async (): Promise<void> => {
      for (const shardId of movedShards) {
        await awaitSuccess(
          lab,
          await client.call('MoveReplica', { shardId, fromNodeId: 1, toNodeId }),
        )
      }
    }
    figures.push(...(await measure(`${movedShards.length} moves`, move)))
    return await buildResult(lab, figures, count, (await client.countTasks({})).count)
  },
}

async function timeAction(lab: Lab, name: string, act: () => Promise<void>): Promise<Figure[]> {
  const sumCpuMs = (): number => lab.cpuMs().reduce((sum, ms) => sum + ms, 0)
  const [beganMs, cpuMs] = [performance.now(), sumCpuMs()]
  await act()
  return [
    { name: `${name}: time`, value: performance.now() - beganMs, unit: 'ms' },
    { name: `${name}: CPU of all nodes`, value: sumCpuMs() - cpuMs, unit: 'ms' },
    { name: `${name}: memory afterwards`, value: lab.ownMemoryBytes() / 2 ** 20, unit: 'MiB' },
  ]
}

async function awaitSuccess(
  { client }: Lab,
  begun: { readonly operation: MessageOutputs['Operation'] | null },
): Promise<void> {
  let { operation } = begun
  while (operation?.endTime === null) {
    const request = { operationId: operation.operationId, timeout: { seconds: '10' } }
    operation = (await client.call('WaitOperation', request)).operation
  }
  if (operation?.state !== 'OPERATION_STATE_SUCCEEDED') throw new Error(operation?.error?.message)
}

/** Starts an empty node in the zone of the first one, and returns its id. */
async function addNode({ client, cluster }: Lab, aged: AgedLab): Promise<number> {
  const [id, zone] = [cluster.nodes.length + 1, cluster.nodes[0]?.zone ?? '']
  const at = await ProcessCluster.freeAddresses()
  const addresses = { clientAddress: at.client, peerAddress: at.peer, adminAddress: at.admin }
  const { joinToken } = await client.call('AddNode', { node: { nodeId: id, zone, ...addresses } })
  cluster.prepareJoiningNode({ id, zone, ...at }, joinToken)
  aged.writeConditions()
  await cluster.restart(id)
  return id
}
