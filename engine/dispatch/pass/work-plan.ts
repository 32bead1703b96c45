// The contract between the leader scheduler and its parts: each part gets a context, and returns a
// plan with its commands for the leader's next log entry.

import type { Clock } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { SchedulerError } from '#engine/kernel/errors'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import type { Command, Machine, Outcome, TaskRecord } from '#machine'
import type { RaftGroupHandle } from '#raft/host'

export interface LeaderContext {
  readonly handle: RaftGroupHandle
  /**
   * Returns the shard's state machine. It is a function because a snapshot replaces the machine.
   */
  readonly machine: () => Machine
  readonly due: () => DueTasks
  readonly clock: Clock
  /** Runs the leader scheduler soon. */
  readonly requestPass: () => void
  /** Runs the leader scheduler at this time. */
  readonly wakeAt: (wallMs: number) => void
}

/** The approximate size of one report or grant in a log entry, without its strings. */
export const itemBytes = 96

export interface WorkPlan {
  readonly commands: readonly CommandFields[]
  readonly bytes: number
  /** Receives one outcome per command, or the reason why the entry may not have been applied. */
  readonly settle: (error: SchedulerError | undefined, outcomes: readonly Outcome[]) => void
}

/** Creates a plan from commands that are small enough for their size to be ignored. */
export function createPlan(commands: readonly Command[], settle?: WorkPlan['settle']): WorkPlan {
  return { commands: commands.map(commandToFields), bytes: 0, settle: settle ?? (() => {}) }
}

/** Merges plans into one, in order. Returns undefined if there are none. */
export function mergePlans(parts: readonly (WorkPlan | undefined)[]): WorkPlan | undefined {
  const first = parts.find(isPlanned)
  return first === parts.findLast(isPlanned) ? first : concatenatePlans(parts.filter(isPlanned))
}

const isPlanned = (part: WorkPlan | undefined): part is WorkPlan => part !== undefined

function concatenatePlans(plans: readonly WorkPlan[]): WorkPlan {
  return {
    commands: plans.flatMap(({ commands }) => commands),
    bytes: plans.reduce((sum, { bytes }) => sum + bytes, 0),
    settle: (error, outcomes) => {
      let from = 0
      for (const { commands, settle } of plans) {
        settle(error, outcomes.slice(from, from + commands.length))
        from += commands.length
      }
    },
  }
}

/**
 * Returns the tasks that an applied GrantLeases command leased, which may now be handed to their
 * executor (LEADER-2). If the command failed, it requeues the tasks.
 */
export function settleGrant(
  due: DueTasks,
  tasks: readonly TaskRecord[],
  outcome: Outcome | undefined,
  read: (machine: Machine, key: string) => TaskRecord | undefined,
): TaskRecord[] {
  if (outcome?.ok !== true) {
    for (const { key } of tasks) due.putBackReady(key)
    return []
  }
  return (outcome.granted ?? []).flatMap((position) => {
    const task = read(due.machine, tasks[position]?.key ?? '')
    // A later command of the same entry may have cancelled the task.
    return task?.lease === undefined || task.state === 'CANCELLED' ? [] : [task]
  })
}
