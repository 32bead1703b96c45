// Skips a test that lacks a program, library or permission. The reason always has the form `needs
// <tool>: <why>`, from which the test runner decides whether the skip fails the run.

import type { TestContext } from 'node:test'

/** Thrown when a tool is not installed and cannot be downloaded. */
export class MissingTool extends Error {
  readonly tool: string
  readonly why: string

  constructor(tool: string, why: string) {
    super(`needs ${tool}: ${why.trim().replaceAll(/\s+/g, ' ')}`)
    this.tool = tool
    this.why = why
  }
}

/**
 * Awaits `wanted`. If a tool is missing, marks the test as skipped and returns undefined, and the
 * caller must then return.
 */
export async function orSkip<T>(
  t: Pick<TestContext, 'skip'>,
  wanted: Promise<T>,
): Promise<T | undefined> {
  try {
    return await wanted
  } catch (error) {
    if (!(error instanceof MissingTool)) throw error
    t.skip(error.message)
    return undefined
  }
}
