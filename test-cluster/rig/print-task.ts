// `node test-cluster/rig/print-task.ts DATA_DIRECTORY NAMESPACE/ID`: prints a task's record as a
// stopped node has it on disk. Changes that are only in the log are not in it.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { formatStoredTask } from '#engine/shard/codec/task-text'
import { keys, openStateStore, StateLockedError } from '#storage'

async function print(directory: string | undefined, key: string | undefined): Promise<string> {
  if (directory === undefined || key === undefined) {
    return 'usage: node test-cluster/rig/print-task.ts DATA_DIRECTORY NAMESPACE/ID'
  }
  const state = join(directory, 'state')
  if (!existsSync(join(state, 'CURRENT'))) return `${directory} is not a node's data directory`
  const store = await openStateStore(state)
  try {
    for await (const page of store.scan(keys.nodeMetadataRange())) {
      const [text] = page.flatMap((row) => {
        const entry = keys.parseKey(row.key)
        const group = entry?.type === 'node' ? keys.raftGroupOfEntry(entry.name) : undefined
        const stored = group === undefined ? undefined : store.get(keys.taskKey(group, key))
        return stored === undefined ? [] : [`shard ${group}\n${formatStoredTask(stored)}`]
      })
      if (text === undefined) continue
      console.log(text)
      return ''
    }
    return `no shard of this node has stored the task ${key}`
  } finally {
    await store.close()
  }
}

const problem = await print(process.argv[2], process.argv[3]).catch((error: unknown) => {
  if (error instanceof StateLockedError) return `${error.message}: stop the node first`
  throw error
})
if (problem !== '') {
  console.error(problem)
  process.exitCode = 1
}
