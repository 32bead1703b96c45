// Helpers for end-to-end tests of ConfigService. They apply and export resources, and summarize the
// results.

import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import { type applyResources, SchedulerError as ClientError } from '#sdk'
import type { ScheduleFixture } from './schedule-fixture.ts'

export type Change = MessageOutputs['ResourceChange']
type Exported = MessageOutputs['ExportResourcesResponse']

export async function apply(
  fixture: ScheduleFixture,
  resources: readonly object[],
  more: object = {},
): Promise<readonly Change[]> {
  const request = { resources, ...more }
  return (await fixture.ask<{ changes: Change[] }>('ConfigService/ApplyResources', request)).changes
}

export async function exportAllPages(
  fixture: ScheduleFixture,
  more: object = {},
): Promise<object[]> {
  const resources: object[] = []
  let pageToken = ''
  do {
    const page = await fixture.ask<Exported>('ConfigService/ExportResources', {
      pageToken,
      ...more,
    })
    resources.push(...page.resources)
    pageToken = page.nextPageToken
  } while (pageToken !== '')
  return resources
}

export const summarizeChanges = (changes: readonly Change[]): string[] =>
  changes.map(({ resourceId, action, error }) => {
    const failed = error === null ? '' : ` ${error.message}`
    return `${resourceId} ${action.replace('CHANGE_ACTION_', '')}${failed}`
  })

/** Returns the fields named in the validation error that the promise rejects with. */
export async function collectInvalidFields(promise: Promise<unknown>): Promise<string[]> {
  try {
    await promise
  } catch (error) {
    if (error instanceof SchedulerError) return error.violations.map(({ field }) => field)
    throw error
  }
  return []
}

const services = {
  NotificationRule: 'Notification',
  NotificationRules: 'Notification',
  Resources: 'Config',
  Queue: 'Queue',
  Queues: 'Queue',
  Schedule: 'Schedule',
  Schedules: 'Schedule',
}

/**
 * Returns a function through which the SDK calls the fixture as it would call a node. `before` is
 * called with each request.
 */
export function createSdkCaller(
  fixture: ScheduleFixture,
  before: (request: object) => void = () => {},
): Parameters<typeof applyResources>[0] {
  return async (method, request) => {
    const noun = method.replace(/^[A-Z][a-z]+/, '') as keyof typeof services
    before(request)
    try {
      return await fixture.ask(`${services[noun]}Service/${method}`, request)
    } catch (error) {
      if (!(error instanceof SchedulerError)) throw error
      const { code, message, violations } = error
      throw new ClientError(code, message, { tryAgain: 'no', violations })
    }
  }
}
