// Checks callbacks in the simulation. Each time a task with callbacks ends, exactly one callback
// task must report it.

import type { TaskRecord } from '#machine'
import type { TaskStory } from '../history.ts'
import type { Arrival } from '../receivers.ts'
import type { Violated } from './raft-log.ts'

const name = /[@~]callback-\d+$/

/** The relevant fields of the JSON event in a callback's body. */
interface CallbackBody {
  readonly taskId?: string
  readonly taskState?: string
  readonly task?: { readonly redriveCount?: number }
}

export class CallbackChecker {
  private readonly violated: Violated
  /** Maps a task's key, and then a callback's key, to the ending that the callback reported. */
  private readonly reported = new Map<string, Map<string, string>>()
  count = 0

  constructor(violated: Violated) {
    this.violated = violated
  }

  static isCallbackKey(key: string): boolean {
    return name.test(key)
  }

  arrived({ key, body }: Arrival): void {
    const of = key.replace(name, '')
    const { taskId, taskState, task } = JSON.parse(body) as CallbackBody
    if (`default/${taskId}` !== of) this.violated(`${key} tells of task ${taskId}`)
    const text = `${taskState} after ${task?.redriveCount ?? 0} redrive(s)`
    const known = this.reported.get(of) ?? new Map<string, string>()
    this.reported.set(of, known)
    const before = known.get(key)
    if (before !== undefined && before !== text) {
      this.violated(`${key} told of ${before}, and now of ${text}`)
    }
    if ([...known].some(([other, said]) => other !== key && said === text)) {
      this.violated(`${of} told twice of ${text}`)
    }
    known.set(key, text)
    this.count += 1
  }

  /** Describes an ending that no callback has reported yet, or returns '' if there is none. */
  describeUnfinished(story: TaskStory, record: TaskRecord): string {
    if (!story.hasCallbacks) return ''
    const heard = [...(this.reported.get(story.key)?.values() ?? [])]
    const redrives = record.extra?.redriveCount ?? 0
    const owed = Array.from(
      { length: redrives },
      (_, i) => `TASK_STATE_FAILED after ${i} redrive(s)`,
    )
    // A dead letter has told of its failure, so its cancel must tell of nothing (DEAD-2).
    const hadFailed = heard.includes(`TASK_STATE_FAILED after ${redrives} redrive(s)`)
    const end = record.state === 'CANCELLED' && hadFailed ? 'FAILED' : record.state
    if (record.endedAtMs > 0) owed.push(`TASK_STATE_${end} after ${redrives} redrive(s)`)
    const missing = owed.find((text) => !heard.includes(text))
    if (missing !== undefined) return `${story.key} has not told of ${missing}`
    const extra = heard.find((text) => !owed.includes(text))
    if (extra !== undefined) this.violated(`${story.key} told of ${extra}, which did not happen`)
    return ''
  }
}
