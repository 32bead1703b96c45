// Turns an error into three lines (what, why, what to try) and an exit code.

import type { SchedulerError } from '#sdk'
import { exitCodeOf, exitCodes } from './exit-codes.ts'

/** Wrong arguments or settings; nothing was done. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
  readonly why: string
  readonly remedy: string

  constructor(what: string, why: string, remedy: string) {
    super(what)
    this.why = why
    this.remedy = remedy
  }
}

export interface Failure {
  readonly what: string
  readonly why: string
  readonly remedy: string
  readonly exitCode: number
}

export const errorMessage = (error: unknown): string =>
  error instanceof Error ? error.message : String(error)

export function explainFailure(error: unknown, endpoints: readonly string[]): Failure {
  if (error instanceof UsageError) {
    return {
      what: error.message,
      why: error.why,
      remedy: error.remedy,
      exitCode: exitCodes.usage,
    }
  }
  if (isErrorOfSdk(error)) return explainCallFailure(error, endpoints)
  return {
    what: errorMessage(error),
    why: 'schedctl did not expect this',
    remedy: 'run it again with -v and report what it prints',
    exitCode: exitCodes.failed,
  }
}

/** Checks the name, because `instanceof` would have to load the SDK. */
const isErrorOfSdk = (error: unknown): error is SchedulerError =>
  error instanceof Error && error.name === 'SchedulerError'

function explainCallFailure(error: SchedulerError, endpoints: readonly string[]): Failure {
  const [first] = error.violations
  const details = [
    error.code,
    ...(error.endpoint === undefined ? [] : [`from ${error.endpoint}`]),
    ...(error.metadata['leader'] === undefined ? [] : [`leader ${error.metadata['leader']}`]),
    ...(error.requestId === undefined ? [] : [`request id ${error.requestId}`]),
  ]
  const others = error.violations.slice(1).map((v) => `${v.field}: ${v.description}`)
  const what = first === undefined ? error.message : `${first.field}: ${first.description}`
  return {
    what: oneLine(what),
    why: oneLine([details.join(', '), ...others].join('; ')),
    remedy: suggestRemedy(error, endpoints),
    exitCode: exitCodeOf(error.code, error.requestId !== undefined),
  }
}

const oneLine = (text: string): string => text.replace(/\s*\n\s*/g, ' ')

const chooseAnotherId = 'choose another --id, or inspect the existing resource with "get"'
const waitForTask = 'wait for the task to end with "task wait"'
const waitForLeader = 'retry in a moment; "schedctl cluster status" shows which nodes are down'
const useAnotherContext =
  'use a context with the required role; "schedctl config view" shows the current one'

const remedies: Readonly<Record<string, string>> = {
  INVALID_ARGUMENT: 'correct the argument; see --help',
  TASK_NOT_FOUND: 'check the id and the namespace (-n) with "schedctl task list"',
  SCHEDULE_NOT_FOUND: 'check the id and the namespace (-n) with "schedctl schedule list"',
  RESOURCE_NOT_FOUND: 'check the id and the namespace (-n) with "list"',
  EVENTS_GONE: 'watch again without --resume; "task list" shows the current state',
  RESOURCE_BUSY: 'wait until the resource is no longer in use, or see --help for how to empty it',
  QUEUE_DRAINING: 'use another --queue, or reopen this one with "schedctl queue undrain"',
  TASK_EXISTS: 'inspect the existing task with "task get", or choose another --id or time',
  DEDUPE_KEY_HELD: 'inspect the existing task with "task get", or set --on-duplicate',
  TASK_NOT_ENDED: 'cancel it first, or delete it with --force',
  TASK_NOT_FAILED: 'create a new task, or start a waiting one with "task run"',
  TASK_NOT_COMPLETED: waitForTask,
  TASK_IN_FLIGHT: waitForTask,
  STEP_REFUSED: 'see what the job has done with "task steps"',
  REPAIR_REFUSED: 'see what it has done with "task explain", before you add --force',
  BACKFILL_REFUSED: 'see what is known with "schedule occurrences"',
  GROUP_REFUSED: 'inspect it with "group get" and "task explain"',
  STALE_LEASE: 'stop working on it: the attempt is over, as "task attempts" shows',
  TASK_DELIVERED: chooseAnotherId,
  SCHEDULE_EXISTS: chooseAnotherId,
  RESOURCE_EXISTS: chooseAnotherId,
  REQUEST_REUSED: 'repeat the original request, or omit --request-id',
  TASK_ENDED: 'a finished task cannot be changed; create a new one',
  VERSION_MISMATCH: 'read it again with "get" and retry with the new etag, or omit --etag',
  CANCELLED: 'nothing was changed; run it again',
  NO_LEADER: waitForLeader,
  NOT_LEADER: waitForLeader,
  PROPOSAL_DROPPED: waitForLeader,
  STOPPING: waitForLeader,
  OVERLOADED: 'retry in a moment, with fewer requests at a time',
  // Only gRPC itself returns this code. An overloaded server returns OVERLOADED.
  RESOURCE_EXHAUSTED: 'requests and responses are limited to 4 MiB: send or request less at a time',
  DEADLINE_EXCEEDED: 'retry with a longer --timeout; "schedctl cluster status" shows what is slow',
  UNAUTHENTICATED: useAnotherContext,
  PERMISSION_DENIED: useAnotherContext,
  REPLICA_UNFIT: 'check replica placement with "schedctl shard list" and "schedctl node list"',
  NODE_TOO_OLD: 'check the version of each node with "schedctl version"',
  UPGRADE_NOT_FINALIZED: 'finish the upgrade with "schedctl cluster finalize"',
  UNIMPLEMENTED: 'the server is older than schedctl or lacks this feature; see "schedctl version"',
}

/** More specific advice for GROUP_REFUSED, keyed by the `rule` in the error's metadata. */
const groupRemedies: Readonly<Record<string, string>> = {
  NO_GROUP: 'make one with "group create", or add --lease-token while the task runs',
  SEALED: 'put them into a new group; give --seal only with the last children',
  STILL_FAILING: '"dlq redrive --parent ID" retries the children; "task run ID" ignores them',
  STILL_NEEDED: 'see what is left with "group get"; "task cancel --parent ID" stops the children',
}

/** Matches the quotas on stored data. Unlike with a rate limit, retrying soon does not help. */
const storageQuota = /^max_(queues|schedules|tasks|live_tasks|payload_bytes)$/

const endedStates = /^(FAILED|CANCELLED|EXPIRED|SKIPPED|COMPLETED)$/

function suggestRemedy(error: SchedulerError, endpoints: readonly string[]): string {
  const { code, requestId, metadata } = error
  if (code === 'OVERLOADED' && storageQuota.test(metadata['limit'] ?? '')) {
    return 'make room, or raise the quota with "schedctl ns update" or "schedctl queue update"'
  }
  if (code === 'OVERLOADED' && metadata['limit'] === 'disk_space') {
    return 'see the disks with "schedctl node list", and the tasks with "schedctl queue list"'
  }
  if (code === 'TASK_NOT_COMPLETED' && endedStates.test(metadata['state'] ?? '')) {
    return 'see how it ended with "task get" or "task attempts"'
  }
  if (code === 'RESOURCE_NOT_FOUND' && metadata['kind'] === 'application') {
    return 'check the name and the namespace (-n) with "schedctl job list"'
  }
  // A read has no request id. It gets this code if its node has lost contact with a shard's leader.
  if (code === 'OUTCOME_UNKNOWN' && requestId === undefined) return waitForLeader
  if (code === 'OUTCOME_UNKNOWN' || (code === 'CANCELLED' && requestId !== undefined)) {
    return `run it again with --request-id ${requestId}: it will not be done twice`
  }
  if (code === 'UNAVAILABLE') {
    return (
      `check that a node runs at ${endpoints.join(', ')}, or name others with --endpoint; ` +
      'a node with TLS needs --authority'
    )
  }
  const ofRule = code === 'GROUP_REFUSED' ? groupRemedies[metadata['rule'] ?? ''] : undefined
  return ofRule ?? remedies[code] ?? "check the node's logs; run it again with -v for details"
}
