// `schedctl cluster pause` stops all dispatch. With --refuse-writes it prepares a cutover: it lets
// the running attempts end, and then makes every node refuse writes.

import { setTimeout as sleep } from 'node:timers/promises'
import { flags, parsePauseEnd } from '../options/request-options.ts'
import { toProtoJson } from '../output/output.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import { command, type Options } from '../session/command.ts'
import { reportFailure, type Session } from '../session/session.ts'

const pollMs = 500

const pauseOptions = {
  ...flags.reason,
  ...flags.pauseEnd,
  '--refuse-writes': 'wait for running attempts, then refuse all writes, as before a last backup',
  '--force': 'with --refuse-writes: do not wait, although those attempts may then repeat',
  ...flags.requestId,
}

export const pauseCommand = command({
  usage: 'pause',
  summary: 'stop starting tasks everywhere; new tasks are accepted and wait',
  options: pauseOptions,
  examples: ['cluster pause --reason "the database is down" --for 30m', 'cluster resume'],
  async run(session, options) {
    if (options.refuseWrites === true) return await refuseWrites(session, options)
    if (options.force === true) {
      const why = 'a plain pause waits for nothing'
      throw new UsageError('--force needs --refuse-writes', why, 'leave it out')
    }
    const { write, out } = session
    const { until, suffix } = parsePauseEnd(options)
    const response = await write('PauseCluster', { reason: options.reason ?? '', until })
    if (await out.printDocument(await toProtoJson('PauseClusterResponse', response))) return
    out.line(`cluster paused${suffix(response.warnings)}; attempts in flight continue`)
    if (response.writesRefused) out.note('it refuses writes until "schedctl cluster resume"')
    if (response.unheardNodeIds.length === 0) return
    out.note(
      `node ${response.unheardNodeIds.join(', ')} did not confirm the pause: if it is running, ` +
        'it may start tasks until it learns of the pause',
    )
  },
})

async function refuseWrites(
  session: Session,
  options: Options<typeof pauseOptions>,
): Promise<void> {
  const { call, write, out } = session
  const { reason = '' } = options
  if (parsePauseEnd(options).until !== null) {
    const why = 'writes that were accepted after the last backup would be lost'
    throw new UsageError('--refuse-writes can not end by itself', why, 'give no end')
  }
  // Running handlers create tasks and report results, so writes stay possible until they end.
  let response = await call('PauseCluster', { reason })
  out.note('the cluster is paused until "schedctl cluster resume"')
  if (response.unheardNodeIds.length === 0) {
    if (options.force !== true) await waitForAttempts(session)
    response = await write('PauseCluster', { reason, refuseWrites: true })
  }
  if (!response.writesRefused) return reportUnconfirmed(response.unheardNodeIds)
  if (await out.printDocument(await toProtoJson('PauseClusterResponse', response))) return
  out.line('every node refuses writes, so the next backup holds all that was acknowledged')
}

async function waitForAttempts({ call, out }: Session): Promise<void> {
  for (let reported = 0; ; await sleep(pollMs)) {
    const { shards } = await call('GetClusterStatus', {})
    // A receiver that has taken a task over may need days, and can report to the new cluster.
    const running = shards.map((shard) => Number(shard.leaseCount) - Number(shard.awaitedCount))
    const count = running.reduce((sum, one) => sum + one, 0)
    // A shard without a leader reports no leases.
    if (count === 0 && shards.every(({ available }) => available)) return
    if (count !== reported) out.note(`waiting for running attempts: ${count} (--force does not)`)
    reported = count
  }
}

function reportUnconfirmed(nodeIds: readonly number[]): void {
  const [why, remedy] =
    nodeIds.length > 0
      ? [`node ${nodeIds.join(', ')} did not confirm the pause`, 'start or remove that node']
      : ['the cluster was resumed meanwhile', 'check its status']
  reportFailure({
    what: 'the cluster may still accept writes',
    why,
    remedy: `${remedy}, and run this again`,
    exitCode: exitCodes.failed,
  })
}
