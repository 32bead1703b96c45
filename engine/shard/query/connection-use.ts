// Whether a task's definition sends messages through a connection.
// Owns: the answer, for the task's own target and for its callbacks'.

import type { TaskDefinition } from '#machine'
import { decodeSpec } from '../codec/task-spec.ts'

export function usesConnection(definition: TaskDefinition, id: string): boolean {
  const { spec, extra } = definition
  if (decodeSpec(spec).target?.queue?.connection === id) return true
  return (extra?.callbacks ?? []).some((callback) => usesConnection(callback.definition, id))
}
