// Rolling upgrades: downgrades commands until the cluster's feature level is raised. An older node
// would ignore fields that it does not know, and its replicas would diverge (TOPOLOGY-17). When
// `commandLevel` is next raised for a shard command, the new fields replace those named here.

import type { CommandFields } from './layout.ts'

/** Whether an older build would apply it differently: a CreateTask that has `maxWaitMs`. */
export function usesNewFields(command: CommandFields): boolean {
  return command[0] === 2 && (command[4] as unknown[] | null | undefined)?.[3] !== undefined
}

export function downgrade(command: CommandFields): CommandFields {
  if (!usesNewFields(command)) return command
  const [code, key, definition, requestHash, reservation, ...rest] = command
  return [code, key, definition, requestHash, (reservation as unknown[]).slice(0, 3), ...rest]
}
