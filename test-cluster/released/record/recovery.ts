// Records a release's recovery file, with the encrypted backups that it opens. They come from a
// second, small cluster, because only `schedd init` makes the keys that such a file holds. It runs
// on the real clock, by which OpenSSL checks its certificates.

import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { machineFor } from '#test-cluster/rig/machine'
import { recoveryFolder } from '../fixtures/stored.ts'

export async function recordRecovery(directory: string, program: string): Promise<void> {
  const location = join(directory, recoveryFolder)
  const file = join(location, 'recovery.yaml')
  mkdirSync(location)
  const cleanUps: (() => Promise<void>)[] = []
  const owner = { after: (cleanUp: () => Promise<void>) => void cleanUps.push(cleanUp) }
  const machine = await machineFor(owner, 'a', program)
  try {
    await machine.setUp(
      `init --address 127.0.0.1 --shards 2 --encrypt-backups --backup ${location}`,
    )
    await machine.start().event('backupCompleted')
    copyFileSync(join(machine.etc, 'recovery.yaml'), file)
    await machine.run('secret create signing')
    const created = await machine.run('task create --id kept --worker mail --in 100d -o json')
    const createdMs = Date.parse(/"createTime": ?"([^"]+)/.exec(created)?.[1] ?? '')
    const isRestorable = async (): Promise<true | string> => {
      const report = await machine.run(`restore ${file} --dry-run`)
      const keptMs = Date.parse(/acknowledged before (\S+)/.exec(report)?.[1] ?? '')
      return keptMs > createdMs + 1_000 || report
    }
    await eventually('the archive has caught up', isRestorable, { everyMs: 3_000 })
  } finally {
    for (const cleanUp of cleanUps) await cleanUp()
  }
}
