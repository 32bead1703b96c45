// Generates seeded random log entries for tests of groups and digests. It redirects the commands of
// random-commands.ts at parent, child and digest tasks, and mixes in the commands that create such
// tasks. It draws from few ids and names, so that they are often reused.

import type { Prng } from '#base/prng'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { CollectEvent, Command, CommandBatch, NewChild } from '../command.ts'
import type { Stage, WaitPolicy } from '../records/family-records.ts'
import type { Machine } from '../machine.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import { randomBatch, taskKeys } from './random-commands.ts'
import { randomDefinition } from './random-definition.ts'

const names = ['a', 'b', 'c', 'd', 'e', 'f']
const rootKeys = ['n/g0', 'n/g1', 'n/g2', ...taskKeys.slice(0, 2)]

export function randomGroupBatch(
  prng: Prng,
  queues: DueTasks,
  tasks: readonly TaskRecord[],
): CommandBatch {
  const leader = queues.machine
  const { atMs, commands } = randomBatch(prng, queues)
  const members = tasks.filter(({ extra }) => extra?.family ?? extra?.collected)
  const aimed = commands.map((command) => retargetCommand(prng, command, members, leader))
  const own = randomGroupCommand(prng, leader, members)
  return { atMs, commands: aimed.toSpliced(prng.range(0, aimed.length + 1), 0, ...own) }
}

function retargetCommand(
  prng: Prng,
  command: Command,
  members: readonly TaskRecord[],
  leader: Machine,
): Command {
  const among = (tasks: readonly TaskRecord[]) => ({
    key: tasks.length === 0 ? 'n/g0' : prng.pick(tasks).key,
    expectedVersion: 0,
  })
  const parents = members.filter(({ extra }) => extra?.family?.lastChild)
  switch (command.type) {
    case 'AdvanceClock':
      // Limit the jump, so that the machine never forgets the request of a collected event.
      return { ...command, clockMs: Math.min(command.clockMs, leader.clockMs + 100_000_000) }
    case 'UpdateTask':
      return { ...command, ...among(members), definition: withoutOrderingKey(command.definition) }
    case 'RetryTask': {
      const { definition: _, ...retry } = command
      return { ...retry, ...among(members.filter(({ state }) => state === 'FAILED')) }
    }
    case 'CancelTask':
    case 'DeleteTask':
    case 'RescheduleTask':
    case 'RunTask':
      return { ...command, ...among(prng.pick([members, parents])) }
    case 'CompleteAttempts': {
      const results = command.results.map((result) => {
        return { ...result, outcome: prng.pick([result.outcome, 'SUCCEEDED'] as const) }
      })
      return { ...command, results }
    }
    default:
      return command
  }
}

function randomGroupCommand(
  prng: Prng,
  leader: Machine,
  members: readonly TaskRecord[],
): Command[] {
  const seals = prng.range(0, 3) > 0
  const policy = randomPolicy(prng)
  const childrenOf = (key: string, stage: Stage): NewChild[] =>
    randomChildren(prng, leader, `${key}@${stage[0]}`)
  switch (prng.range(0, 7)) {
    case 0: {
      const key = prng.pick(rootKeys)
      const root = {
        key,
        definition: memberDefinition(prng, leader),
        requestHash: prng.range(0, 3),
      }
      return [{ type: 'CreateGroup', ...root, policy, children: childrenOf(key, 'before'), seals }]
    }
    case 1: {
      const open = members.filter(({ extra }) => extra?.family?.before?.state === 'OPEN')
      const key = prng.pick([prng.pick(rootKeys), ...open.map((task) => task.key)])
      const children = childrenOf(key, 'before')
      return [{ type: 'AddChildren', key, token: 0, policy: undefined, children, seals }]
    }
    case 2: {
      if (leader.leaseCount === 0) return []
      const { key, token: held } = prng.pick([...leader.leases()])
      const token = held + prng.pick([0, 0, 0, 1_000])
      return [
        { type: 'AddChildren', key, token, policy, children: childrenOf(key, 'started'), seals },
      ]
    }
    case 3:
      return [randomEvent(prng, leader)]
    default: {
      // Grant extra leases, since few group members would otherwise get to run.
      const keys = members.filter(() => prng.range(0, 3) === 0).map(({ key }) => key)
      const sessionId = prng.range(1, 4)
      return [
        { type: 'OpenSession', sessionId, nodeId: sessionId, ttlMs: 90_000 },
        { type: 'GrantLeases', sessionId, start: true, keys, worker: prng.pick([undefined, 'w']) },
      ]
    }
  }
}

function randomChildren(prng: Prng, leader: Machine, prefix: string): NewChild[] {
  const chosen = names.filter(() => prng.range(0, 2) === 0)
  return chosen.map((name, at) => {
    const earlier = prng.range(0, 20) === 0 ? names : chosen.slice(0, at)
    const after = earlier.filter(() => prng.range(0, 3) === 0).map((one) => prefix + one)
    return {
      key: prefix + name,
      name,
      definition: memberDefinition(prng, leader),
      contentHash: prng.range(0, 2),
      keepsExisting: prng.range(0, 4) > 0,
      after,
      runsIfFailed: prng.range(0, 3) === 0,
      group: after.length === 0 && prng.range(0, 4) === 0 ? randomPolicy(prng) : undefined,
    }
  })
}

/** Generates an event for a digest. Its payload is one byte, which holds the event's number. */
function randomEvent(prng: Prng, leader: Machine): CollectEvent {
  const number = prng.range(1, 60)
  return {
    type: 'CollectEvent',
    key: `n/e${number}`,
    definition: memberDefinition(prng, leader),
    requestHash: number,
    reservation: { key: `n/q+\nk${number % 2}`, windowMs: 0, onConflict: 'COLLECT' },
    memoryMs: 2 ** 40,
    event: Uint8Array.of(number),
    countMax: prng.range(0, 4),
  }
}

function randomPolicy(prng: Prng): WaitPolicy {
  return { toleratedFailures: prng.range(-1, 2), timeoutMs: prng.pick([6_000, 250_000, 900_000]) }
}

function memberDefinition(prng: Prng, leader: Machine): TaskDefinition {
  return withoutOrderingKey(randomDefinition(prng, leader.clockMs))
}

function withoutOrderingKey(definition: TaskDefinition): TaskDefinition {
  const { extra } = definition
  return extra ? { ...definition, extra: { ...extra, orderingKey: undefined } } : definition
}
