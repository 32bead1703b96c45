// Defines the errors that the API can return: each code's meaning, its gRPC status and whether the
// caller may retry. SDK behaviour and CLI exit codes derive from the same codes.

import { status } from '@grpc/grpc-js'

/**
 * Whether the caller may retry. `sameRequestId` means that the call may already have taken effect,
 * so a retry must use the same request id.
 */
export type TryAgain = 'yes' | 'no' | 'sameRequestId'

interface ErrorKind {
  readonly grpc: status
  readonly tryAgain: TryAgain
}

/** All error codes. docs/reference/errors.md is generated from their one-line comments. */
export const errorTable = {
  /** This node does not lead the shard, and wrote nothing. The metadata names the leader. */
  NOT_LEADER: { grpc: status.UNAVAILABLE, tryAgain: 'yes' },
  /** The shard has no reachable leader at the moment. */
  NO_LEADER: { grpc: status.UNAVAILABLE, tryAgain: 'yes' },
  /** The leader changed, and the write will never be committed. */
  PROPOSAL_DROPPED: { grpc: status.UNAVAILABLE, tryAgain: 'yes' },
  /** The node is stopping. */
  STOPPING: { grpc: status.UNAVAILABLE, tryAgain: 'yes' },
  /** The write was sent but not confirmed, so it may have been applied. */
  OUTCOME_UNKNOWN: { grpc: status.DEADLINE_EXCEEDED, tryAgain: 'sameRequestId' },
  /** A limit or quota was reached. The message and the metadata say which one. */
  OVERLOADED: { grpc: status.RESOURCE_EXHAUSTED, tryAgain: 'yes' },
  /** The request has invalid fields. The details list each one, and say how to fix it. */
  INVALID_ARGUMENT: { grpc: status.INVALID_ARGUMENT, tryAgain: 'no' },
  /** Another request has created a task with this id. */
  TASK_EXISTS: { grpc: status.ALREADY_EXISTS, tryAgain: 'no' },
  /** The task does not exist, or was deleted at the end of its retention period. */
  TASK_NOT_FOUND: { grpc: status.NOT_FOUND, tryAgain: 'no' },
  /** The task has ended and cannot change. */
  TASK_ENDED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The task has not ended yet. Set `force` to go ahead anyway. */
  TASK_NOT_ENDED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The task is not a dead letter. */
  TASK_NOT_FAILED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The task cannot run again by itself. The message says what to do instead. */
  TASK_NOT_REPEATABLE: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The task has no result, since it is not `COMPLETED`. */
  TASK_NOT_COMPLETED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** An attempt of the task is running. */
  TASK_IN_FLIGHT: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** A receiver may already have seen this task id, and would drop a new task as a duplicate. */
  TASK_DELIVERED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** Another task holds the dedupe key. The metadata names that task. */
  DEDUPE_KEY_HELD: { grpc: status.ALREADY_EXISTS, tryAgain: 'no' },
  /** The call would break a rule or limit of groups. The message says which, and what to do. */
  GROUP_REFUSED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The call would break a rule or limit of steps. The message says which, and what to do. */
  STEP_REFUSED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** A backfill cannot tell whether some of its times have run. Narrow it, or set `force`. */
  BACKFILL_REFUSED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** Running the task again is known to be harmful. The message says why. `force` overrides it. */
  REPAIR_REFUSED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The resource has changed since you read its `etag`. Read it again before you retry. */
  VERSION_MISMATCH: { grpc: status.ABORTED, tryAgain: 'no' },
  /** The request id was used before for a different request. */
  REQUEST_REUSED: { grpc: status.INVALID_ARGUMENT, tryAgain: 'no' },
  /** The caller no longer holds the attempt's lease. A late success may still be recorded. */
  STALE_LEASE: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The session of the node or worker has expired, so it has lost its leases. */
  SESSION_NOT_FOUND: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** Another request has created a schedule with this id. */
  SCHEDULE_EXISTS: { grpc: status.ALREADY_EXISTS, tryAgain: 'no' },
  /** There is no such schedule. */
  SCHEDULE_NOT_FOUND: { grpc: status.NOT_FOUND, tryAgain: 'no' },
  /** A queue, namespace, calendar, operation or key already exists. */
  RESOURCE_EXISTS: { grpc: status.ALREADY_EXISTS, tryAgain: 'no' },
  /** There is no such queue, namespace, calendar, operation, key or other resource. */
  RESOURCE_NOT_FOUND: { grpc: status.NOT_FOUND, tryAgain: 'no' },
  /** The resource is not empty, or an operation on it is in progress. */
  RESOURCE_BUSY: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The queue is draining and accepts no new tasks. */
  QUEUE_DRAINING: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** A broker or the JWT key provider is unreachable or refuses access. */
  CONNECTION_FAILED: { grpc: status.UNAVAILABLE, tryAgain: 'yes' },
  /** The node has no such replica, or the replica cannot serve the request. */
  REPLICA_UNFIT: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** A node runs an older version, or its version is unknown because it is down. */
  NODE_TOO_OLD: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The feature is new in this version. Run `schedctl cluster finalize` to turn it on. */
  UPGRADE_NOT_FINALIZED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** A backup cannot be created or used. The message says why. */
  BACKUP_FAILED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** The call needs a setting that this node lacks. The message names the setting. */
  NOT_CONFIGURED: { grpc: status.FAILED_PRECONDITION, tryAgain: 'no' },
  /** A resume token is older than the retained events. */
  EVENTS_GONE: { grpc: status.OUT_OF_RANGE, tryAgain: 'no' },
  /** The schedule fired while the call was in progress. Make the call again. */
  STALE_OCCURRENCE: { grpc: status.ABORTED, tryAgain: 'no' },
  /** The API key, token or certificate is missing, unknown, revoked or expired. */
  UNAUTHENTICATED: { grpc: status.UNAUTHENTICATED, tryAgain: 'no' },
  /** The caller lacks the required role. The message names that role. */
  PERMISSION_DENIED: { grpc: status.PERMISSION_DENIED, tryAgain: 'no' },
  /** This server does not offer the call. */
  UNIMPLEMENTED: { grpc: status.UNIMPLEMENTED, tryAgain: 'no' },
  /** The call ran into a bug in schedd. The node's log has the details. */
  INTERNAL: { grpc: status.INTERNAL, tryAgain: 'no' },
} as const satisfies Record<string, ErrorKind>

export type ErrorCode = keyof typeof errorTable

export interface FieldViolation {
  readonly field: string
  readonly description: string
  /** Set if the field names a queue that does not exist. Clients see it as `QUEUE_NOT_FOUND`. */
  readonly missingQueue?: string
}

/** An error with a stable code, for callers of the engine. */
export class SchedulerError extends Error {
  override readonly name = 'SchedulerError'
  readonly code: ErrorCode
  /** Which fields are wrong and how to fix them (INVALID_ARGUMENT). */
  readonly violations: readonly FieldViolation[]
  /** Details for the client: leader address, limit name, current etag. */
  readonly metadata: Readonly<Record<string, string>>
  readonly retryAfterMs: number

  constructor(
    code: ErrorCode,
    message: string,
    details: {
      readonly violations?: readonly FieldViolation[]
      readonly metadata?: Readonly<Record<string, string>>
      readonly retryAfterMs?: number
      readonly cause?: unknown
    } = {},
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.code = code
    this.violations = details.violations ?? []
    this.metadata = details.metadata ?? {}
    this.retryAfterMs = details.retryAfterMs ?? 0
  }

  get tryAgain(): TryAgain {
    return errorTable[this.code].tryAgain
  }
}

/** Creates the redirect to a shard's leader. `leader` is its node, or 0 if none is known. */
export function notLeaderError(shard: number, leader: number): SchedulerError {
  const metadata = { leader: String(leader) }
  return leader === 0
    ? new SchedulerError('NO_LEADER', `shard ${shard} has no leader at the moment`)
    : new SchedulerError('NOT_LEADER', `shard ${shard} is led by node ${leader}`, { metadata })
}

/** Creates an OVERLOADED error. `limit` names the limit that was reached. */
export function overloaded(limit: string, message: string, retryAfterMs = 100): SchedulerError {
  return new SchedulerError('OVERLOADED', message, { metadata: { limit }, retryAfterMs })
}

/**
 * Wraps the work that follows a committed write. A retryable failure would suggest that the write
 * did not happen, so it is reported as an unknown outcome instead.
 */
export async function afterWrite<T>(rest: Promise<T>): Promise<T> {
  try {
    return await rest
  } catch (cause) {
    if (!(cause instanceof SchedulerError) || cause.tryAgain !== 'yes') throw cause
    const message =
      `the change was accepted, and could not be read back: ${cause.message}; repeat it with the ` +
      'same request_id, or read the resource to check'
    throw new SchedulerError('OUTCOME_UNKNOWN', message, { metadata: cause.metadata, cause })
  }
}
