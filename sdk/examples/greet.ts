// Creates a task for the example worker, and prints its result. In your own project, import from
// '@schedd/client'.
//
//   node sdk/examples/greet.ts Ada 127.0.0.1:7400

import { SchedulerClient } from '../index.ts'

const [name, ...endpoints] = process.argv.slice(2)
const client = new SchedulerClient({ endpoints })
const { taskId } = await client.createTask({ worker: { handler: 'greet' }, payload: { name } })
const { state } = await client.waitTask(taskId)
const result = state === 'COMPLETED' ? await client.getTaskResult(taskId) : undefined
console.log(state, Buffer.from(result?.data ?? []).toString())
client.close()
