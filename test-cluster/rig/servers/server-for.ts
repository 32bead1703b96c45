// Ties the lifetime of a third-party server to one test.

import type { TestContext } from 'node:test'
import { orSkip } from './missing-tool.ts'

/**
 * Starts a server that stops with the test. If a tool is missing, skips the test and returns
 * undefined.
 */
export async function serverFor<Server extends { stop(): Promise<void> }>(
  t: Pick<TestContext, 'skip' | 'after'>,
  start: () => Promise<Server>,
): Promise<Server | undefined> {
  const server = await orSkip(t, start())
  if (server !== undefined) t.after(() => server.stop())
  return server
}
