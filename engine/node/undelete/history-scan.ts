// Reads the log entries after a past moment, and notes which candidates of an undelete have run. It
// looks at the commands without applying them. A grant that the shard refused therefore counts as
// an attempt, which errs on the side of not running a task twice.

import { EntryCoder } from '#engine/shard/entry-coder'
import { buildJobDedupeKey, type Command } from '#machine'
import type { Entry } from '#raft/core'
import type { ScheduleCandidate, TaskCandidate } from './candidates.ts'

export interface Watched {
  readonly tasks: readonly TaskCandidate[]
  readonly schedules: readonly ScheduleCandidate[]
}

export class HistoryScan {
  readonly started: Set<string> = new Set()
  readonly superseded: Set<string> = new Set()
  readonly runs: Map<string, Set<number>> = new Map()
  private readonly coder = new EntryCoder(() => true)
  // These maps lead to candidates' keys from their own key or a member's, from a dedupe key, and
  // from the key of a later task that was created with the same dedupe key.
  private readonly byKey = new Map<string, string>()
  private readonly byDedupeKey = new Map<string, string[]>()
  private readonly bySuccessor = new Map<string, string[]>()

  constructor({ tasks, schedules }: Watched) {
    for (const { key, members = [], dedupeKey } of tasks) {
      for (const one of [key, ...members]) this.byKey.set(one, key)
      if (dedupeKey === undefined) continue
      const holders = this.byDedupeKey.get(dedupeKey) ?? []
      holders.push(key)
      this.byDedupeKey.set(dedupeKey, holders)
    }
    for (const { key, runsLeft } of schedules) {
      if (runsLeft !== undefined) this.runs.set(key, new Set())
    }
  }

  /** Takes a shard's entries in the order of its log. It does no harm to pass one twice. */
  inspect(entry: Entry): void {
    for (const command of this.coder.decode(entry).commands) this.inspectCommand(command)
  }

  private inspectCommand(command: Command): void {
    switch (command.type) {
      case 'GrantLeases':
        for (const key of command.keys) this.noteAttempt(key)
        return
      case 'CompleteAttempts':
        // An attempt that had timed out before the moment can still report a success (LEASE-9).
        for (const { key } of command.results) if (key !== undefined) this.noteAttempt(key)
        return
      case 'CreateTask': {
        const shared = command.reservation?.key
        if (shared === undefined) return
        // The command has the shared form of the key, but a job's task stores its own (DEDUPE-2).
        const own = buildJobDedupeKey(shared, command.definition.extra?.handler ?? '')
        const candidates = [shared, own].flatMap((form) => this.byDedupeKey.get(form) ?? [])
        if (candidates.length > 0) this.bySuccessor.set(command.key, candidates)
        return
      }
      case 'StepSchedule':
      case 'DefineSchedule':
        for (const item of command.step?.items ?? []) {
          if (item.type === 'run') this.runs.get(command.key)?.add(item.nominalMs)
        }
        return
      default:
    }
  }

  private noteAttempt(key: string): void {
    const own = this.byKey.get(key)
    if (own !== undefined) this.started.add(own)
    for (const replaced of this.bySuccessor.get(key) ?? []) this.superseded.add(replaced)
  }
}
