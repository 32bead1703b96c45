// The id of a task or a schedule that is created without one.

/**
 * Chooses the request id and the new resource's id. The id is derived from the request id, so a
 * command that is repeated with --request-id refers to the same task (CLIENT-14). If the user made
 * up the request id, the returned id is empty and the server derives it.
 */
export async function chooseNewIds(
  given: string | undefined,
): Promise<{ requestId: string; id: string }> {
  const { newTaskId } = await import('#sdk')
  const requestId = given ?? `cli-${newTaskId()}`
  return { requestId, id: /^cli-([0-9A-Z]{26})$/.exec(requestId)?.[1] ?? '' }
}
