// Checks whether a task or one of its callbacks publishes through a given broker connection.

import type { TaskDefinition } from '#machine'
import { decodeSpec } from '../codec/task-spec.ts'

export function usesConnection(definition: TaskDefinition, id: string): boolean {
  const { spec, extra } = definition
  if (decodeSpec(spec).target?.queue?.connection === id) return true
  return (extra?.callbacks ?? []).some((callback) => usesConnection(callback.definition, id))
}
