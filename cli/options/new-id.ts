// The id of a task or a schedule that is created without one.

/**
 * The id follows from the request id, so a command that is repeated with --request-id names the
 * same task (CLIENT-14). For a request id of the user's it is empty, and the server derives it.
 */
export async function newIdsOf(
  given: string | undefined,
): Promise<{ requestId: string; id: string }> {
  const { newTaskId } = await import('#sdk')
  const requestId = given ?? `cli-${newTaskId()}`
  return { requestId, id: /^cli-([0-9A-Z]{26})$/.exec(requestId)?.[1] ?? '' }
}
