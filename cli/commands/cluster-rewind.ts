// `schedctl cluster rewind` repairs a cluster whose clocks were fast and have been put right.

import { flags } from '../options/request-options.ts'
import { UsageError } from '../process/failure.ts'
import { command } from '../session/command.ts'
import { followOperation } from '../session/operation-wait.ts'

export const rewindCommand = command({
  usage: 'rewind',
  summary: 'set shard clocks that have run ahead back to the present, and correct their tasks',
  options: {
    '--clocks-are-right': "confirm that the nodes' clocks show the right time now",
    '--move-delays': 'also move the delays and sleeps that began under the wrong clocks',
    ...flags.wait,
    ...flags.requestId,
  },
  examples: ['cluster rewind --clocks-are-right --wait'],
  notes: 'If the clocks are slow instead, correct them. A rewind would make retries start early.',
  async run(session, { clocksAreRight = false, moveDelays = false, ...options }) {
    if (!clocksAreRight) {
      const { answerTime } = await session.call('GetClusterStatus', {})
      const now = new Date(Number(answerTime?.seconds ?? 0) * 1_000).toISOString()
      throw new UsageError(
        `a rewind trusts the nodes' clocks, and the one that answered shows ${now}`,
        'nothing was done',
        'if that time is right, pass --clocks-are-right',
      )
    }
    await followOperation(session, await session.write('RewindClocks', { moveDelays }), options)
  },
})
