// Creates webhook tasks in a guest, and checks them against the record of their receiver: every
// acknowledged task must arrive exactly once, and not before its time.

import assert from 'node:assert/strict'
import type { Guest } from './guest.ts'
import type { Api } from './rest.ts'

export const receiverProgram = '/media/supplies/guest-files/receiver-main.mjs'
export const recordFile = '/srv/deliveries'

const batchSize = 8
const tasksPath = '/v1/namespaces/default/tasks'

interface Task {
  readonly taskId: string
  readonly state: string
  readonly scheduleTime: string
}

/** Runs the receiver on the package's Node, now and after every boot. */
export async function installReceiver(guest: Guest): Promise<void> {
  const unit = `[Unit]
Before=schedd.service
[Service]
ExecStart=/usr/lib/schedd/node/bin/node ${receiverProgram} ${recordFile}
[Install]
WantedBy=multi-user.target`
  await guest.writeFile('/etc/systemd/system/receiver.service', unit)
  await guest.run(`touch ${recordFile}; systemctl enable --now receiver`)
}

/** Returns the tasks' ids. The delay `24h` keeps them waiting until `runNow`. */
export async function createTasks(
  api: Api,
  label: string,
  delay: string,
  receiver = '127.0.0.1',
): Promise<string[]> {
  const ids = Array.from({ length: batchSize }, (_, at) => `${label}-${at}`)
  const tasks = ids.map((taskId) => {
    return { taskId, delay, target: { webhook: { url: `http://${receiver}:8080/${taskId}` } } }
  })
  const answer = await api.post<{ succeededCount?: number }>(`${tasksPath}:batchCreate`, { tasks })
  assert.equal(answer.succeededCount, ids.length)
  return ids
}

export async function runNow(api: Api, ids: readonly string[]): Promise<void> {
  await api.postToEach(ids.map((id) => `${tasksPath}/${id}:run`))
}

/** `receivers` are the guests whose nodes may have sent the webhooks. */
export async function expectRanOnce(
  api: Api,
  ids: readonly string[],
  receivers: readonly Guest[] = [api.guest],
): Promise<void> {
  const tasks = await api.guest.eventually(120, () => expectState(api, ids, 'COMPLETED'))
  const arrivals = await readArrivals(receivers)
  for (const { taskId, scheduleTime } of tasks) {
    const times = arrivals.filter(({ id }) => id === taskId).map(({ atMs }) => atMs)
    assert.equal(times.length, 1, `${taskId} arrived ${times.length} times`)
    assert.ok(
      Math.min(...times) >= Date.parse(scheduleTime),
      `${taskId} arrived before ${scheduleTime}`,
    )
  }
}

export async function expectNoArrival(guest: Guest, ids: readonly string[]): Promise<void> {
  const arrived = (await readArrivals([guest])).filter(({ id }) => ids.includes(id))
  assert.deepEqual(arrived, [])
}

export async function expectState(
  api: Api,
  taskIds: readonly string[],
  state: 'PENDING' | 'COMPLETED',
): Promise<Task[]> {
  const answer = await api.post<{ results: { task?: Task }[] }>(`${tasksPath}:batchGet`, {
    taskIds,
  })
  const tasks = answer.results.flatMap(({ task }) => task ?? [])
  assert.deepEqual(
    Object.fromEntries(tasks.map((task) => [task.taskId, task.state])),
    Object.fromEntries(taskIds.map((id) => [id, `TASK_STATE_${state}`])),
  )
  return tasks
}

async function readArrivals(guests: readonly Guest[]): Promise<{ id: string; atMs: number }[]> {
  const records = await Promise.all(guests.map((guest) => guest.run(`cat ${recordFile}`)))
  return [...records.join('\n').matchAll(/^(\S+) (\d+)$/gm)].map(([, id = '', atMs]) => {
    return { id, atMs: Number(atMs) }
  })
}
