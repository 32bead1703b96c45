// Sends the jobs, queues and schedules that an application's code defines to the cluster, and logs
// the outcome. The server decides when each change is safe, so that old and new instances do not
// undo each other's changes during a deploy (RESOURCE-8).

import { createHash } from 'node:crypto'
import type { MessageInputs } from '../../proto/index.ts'
import type { SchedulerClient } from '../client.ts'
import { toResourceChange, type ResourceChange } from '../config/config-client.ts'
import type { LogLevel, QueueSettings } from '../generated/types.ts'
import type { CallOptions } from '../calls/options.ts'
import { toWireQueue } from '../resources/queue-client.ts'
import type { Resource } from '../config/resource-parts.ts'
import { wireScheduleOf } from '../resources/schedule-codec.ts'
import { withoutForm } from './input-form.ts'
import { hasSchedule } from './job-options.ts'
import type { Job } from './job.ts'

export type ApplicationLog = (level: LogLevel, message: string) => void

export interface DeclareResult {
  /** The changes that were made or that failed. Resources that already matched are omitted. */
  readonly changes: readonly ResourceChange[]
  /** The changes and removals that wait until no worker of another revision is left. */
  readonly deferred: readonly ResourceChange[]
}

export interface Declarable {
  readonly name: string
  readonly jobs: readonly Job[]
  readonly queues: Readonly<Record<string, QueueSettings>>
}

interface Content {
  readonly resources: Resource[]
  readonly jobs: MessageInputs['JobDeclaration'][]
}

export class Declarer {
  /**
   * A hash of the declared resources. Instances with the same declarations have the same revision.
   */
  readonly revision: string
  private readonly application: string
  private readonly content: Content
  /**
   * The log lines of the previous declaration. Declaring is periodic, and they should not be
   * repeated.
   */
  private previousLogLines = new Set<string>()

  private constructor(application: string, content: Content) {
    this.application = application
    this.content = content
    const json = JSON.stringify(content)
    this.revision = createHash('sha256').update(json).digest('hex').slice(0, 16)
  }

  static async of({ name, jobs, queues }: Declarable): Promise<Declarer> {
    const queueIds = new Set([...jobs.map(({ queue }) => queue), ...Object.keys(queues)])
    const resources: Resource[] = [...queueIds].sort().map((queueId) => {
      const settings = Object.hasOwn(queues, queueId) ? queues[queueId] : undefined
      return { queue: { ...(settings && toWireQueue(settings).queue), queueId } }
    })
    const sorted = jobs.toSorted((a, b) => (a.name < b.name ? -1 : 1))
    for (const job of sorted) {
      const declaration = job.declaration
      if (!hasSchedule(declaration)) continue
      const [id, input] = [`${name}:${job.name}`, declaration.scheduleInput]
      const schedule = await job.buildSchedule(id, declaration, input, 'scheduleInput')
      // With the form, each change of the schema would write the schedule, and undo edits to it.
      const task = { ...schedule.task, contentType: withoutForm(schedule.task?.contentType ?? '') }
      resources.push({ schedule: wireScheduleOf({ ...schedule, task }) })
    }
    return new Declarer(name, { resources, jobs: sorted.map((job) => job.describe()) })
  }

  async declare(
    client: SchedulerClient,
    log: ApplicationLog,
    options: CallOptions = {},
  ): Promise<DeclareResult> {
    const { application, revision, content } = this
    const request = { namespace: client.calls.namespace, application, revision, ...content }
    const answer = await client.call('DeclareApplication', request, options)
    const [changes, deferred] = [
      answer.changes.map(toResourceChange),
      answer.deferred.map(toResourceChange),
    ]
    const lines = [
      ...changes.flatMap(buildLogLines),
      ...deferred.map((change): Line => {
        return [
          'INFO',
          `waits to ${describeAction(change)} until workers of other revisions have gone`,
        ]
      }),
    ]
    for (const [level, text] of lines) if (!this.previousLogLines.has(text)) log(level, text)
    this.previousLogLines = new Set(lines.map(([, text]) => text))
    return { changes, deferred }
  }
}

type Line = readonly [LogLevel, string]

const describeResource = ({ kind, id }: ResourceChange): string => `the ${kind.toLowerCase()} ${id}`
const describeAction = (one: ResourceChange): string =>
  `${one.action.toLowerCase()} ${describeResource(one)}`

function buildLogLines(change: ResourceChange): Line[] {
  const { kind, action, error, warnings } = change
  // A new application would otherwise begin by listing all its jobs.
  const isNews = action !== 'NONE' && !(kind === 'JOB' && action === 'CREATE')
  const lines = warnings.map(
    (warning): Line => ['WARNING', `${describeResource(change)}: ${warning}`],
  )
  if (error !== undefined) lines.unshift(['ERROR', `could not ${describeAction(change)}: ${error}`])
  else if (isNews) lines.unshift(['INFO', `${action.toLowerCase()}d ${describeResource(change)}`])
  return lines
}
