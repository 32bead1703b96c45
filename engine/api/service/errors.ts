// Errors that several services raise.

import { overloaded, SchedulerError } from '#engine/kernel/errors'

export function busyError(kind: string, id: string, message: string): SchedulerError {
  return new SchedulerError('RESOURCE_BUSY', message, { metadata: { kind, id } })
}

export function tooManyStreams(limit: string): SchedulerError {
  return overloaded(limit, 'this node serves as many streams as it may', 1_000)
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
