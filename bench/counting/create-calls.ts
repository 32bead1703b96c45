// The path of concurrent `createTask` calls, from the caller's input to the task that it gets back:
// the SDK's conversions, the bytes of request and reply, validation, and the write at the leader.
// The callers wait for all of it, so this path bounds their rate. gRPC and followers are left out.

import { defined } from '#base/assert'
import type { TaskFixture } from '#engine/api/testing/task-fixture'
import { apiCodec, checkWireBounds } from '#proto'
import { wireTaskOf } from '#sdk'
import { taskOf } from '../../sdk/generated/from-wire.ts'
import { newRequestId } from '../../sdk/base/task-id.ts'

/** The same number of callers as in the `single` benchmark. */
export const callerCount = 64

const payload = Buffer.alloc(100, 'x')
const hourMs = 3_600_000

/** Every caller creates one task, and the calls share a request. */
export async function createTasksTogether({ rpc, shard }: TaskFixture): Promise<void> {
  const input = { at: shard.clock.wallMs() + hourMs, payload, webhook: 'https://example.com/hook' }
  const requestIds = Array.from({ length: callerCount }, () => newRequestId())
  const tasks = requestIds.map((requestId) => wireTaskOf(input, requestId))
  const request = { tasks, requestIds, returnTasks: true }
  checkWireBounds('BatchCreateTasksRequest', apiCodec('BatchCreateTasksRequest').encode(request))
  const codec = apiCodec('BatchCreateTasksResponse')
  const { results } = codec.decode(codec.encode(await rpc('BatchCreateTasks', request)))
  for (const { task } of results) taskOf(defined(task ?? undefined, 'the task is created'))
}
