// Exit codes of schedctl: part of its contract, documented in docs/reference/schedctl.md.

export const exitCodes = {
  ok: 0,
  /** The operation failed, or a check came out negative. */
  failed: 1,
  /** Wrong arguments or settings. */
  usage: 2,
  notFound: 3,
  /** The resource already exists, has ended, or has changed. */
  conflict: 4,
  denied: 5,
  /** No node is reachable, there is no leader, or the cluster is overloaded. */
  unavailable: 6,
  deadline: 7,
  /** A write was sent but not confirmed, so it may have been applied. */
  unknownOutcome: 8,
  interrupted: 130,
} as const

const byCode: Readonly<Record<string, number>> = {
  INVALID_ARGUMENT: exitCodes.usage,
  OUT_OF_RANGE: exitCodes.usage,
  TASK_NOT_FOUND: exitCodes.notFound,
  SCHEDULE_NOT_FOUND: exitCodes.notFound,
  RESOURCE_NOT_FOUND: exitCodes.notFound,
  EVENTS_GONE: exitCodes.notFound,
  NOT_FOUND: exitCodes.notFound,
  TASK_EXISTS: exitCodes.conflict,
  SCHEDULE_EXISTS: exitCodes.conflict,
  RESOURCE_EXISTS: exitCodes.conflict,
  RESOURCE_BUSY: exitCodes.conflict,
  QUEUE_DRAINING: exitCodes.conflict,
  ALREADY_EXISTS: exitCodes.conflict,
  TASK_ENDED: exitCodes.conflict,
  TASK_NOT_ENDED: exitCodes.conflict,
  TASK_NOT_FAILED: exitCodes.conflict,
  TASK_NOT_COMPLETED: exitCodes.conflict,
  TASK_IN_FLIGHT: exitCodes.conflict,
  TASK_DELIVERED: exitCodes.conflict,
  GROUP_REFUSED: exitCodes.conflict,
  STEP_REFUSED: exitCodes.conflict,
  REPAIR_REFUSED: exitCodes.conflict,
  BACKFILL_REFUSED: exitCodes.conflict,
  REQUEST_REUSED: exitCodes.usage,
  DEDUPE_KEY_HELD: exitCodes.conflict,
  VERSION_MISMATCH: exitCodes.conflict,
  STALE_LEASE: exitCodes.conflict,
  STALE_OCCURRENCE: exitCodes.conflict,
  SESSION_NOT_FOUND: exitCodes.conflict,
  FAILED_PRECONDITION: exitCodes.conflict,
  ABORTED: exitCodes.conflict,
  UNAUTHENTICATED: exitCodes.denied,
  PERMISSION_DENIED: exitCodes.denied,
  UNAVAILABLE: exitCodes.unavailable,
  NO_LEADER: exitCodes.unavailable,
  NOT_LEADER: exitCodes.unavailable,
  PROPOSAL_DROPPED: exitCodes.unavailable,
  STOPPING: exitCodes.unavailable,
  OVERLOADED: exitCodes.unavailable,
  // gRPC itself returns this for an oversized message, so a retry would fail too.
  RESOURCE_EXHAUSTED: exitCodes.usage,
  DEADLINE_EXCEEDED: exitCodes.deadline,
  OUTCOME_UNKNOWN: exitCodes.unknownOutcome,
}

/** Maps an error code to an exit code. `wasSent` says that a write was sent before the error. */
export function exitCodeOf(code: string, wasSent: boolean): number {
  if (code === 'CANCELLED') return wasSent ? exitCodes.unknownOutcome : exitCodes.interrupted
  return byCode[code] ?? exitCodes.failed
}
