// Takes the steps of the jobs in fill/level-16.ts, and lets one of them outlast its timeout.

import { eventually } from '#test-cluster/rig/cluster-fixture'
import { beginWait, failAfterTimeout, sendSignal } from '../checks/level-16.ts'
import { startJob } from '../executors/step-worker.ts'
import { lease } from '../executors/work.ts'
import { level16Home } from '../fill/level-16.ts'
import { ask } from '../rest.ts'

const declined = { message: 'the card was declined', permanent: true }

export async function signalLate(address: string): Promise<void> {
  await beginWait(address, 'until-tuesday', { signalUntil: '2027-03-30T06:00:00Z' })
  await beginWait(address, 'until-summer', { signalUntil: '2027-07-01T00:00:00Z' })
  await failAfterTimeout(address, 'repaired')
  await sendSignal(address, 'repaired', 'DELIVERED')

  // A step follows this timeout. The redrive forgets that step, so only a mark on the wait remains.
  await beginWait(address, 'acted', { signalTimeout: '0.001s' })
  const acted = await startJob(address, 'acted', level16Home)
  await acted.send('saveStep', { name: 'cancel-order', failure: declined })
  await acted.send('saveStep', { name: 'cancel-order', uncaught: true })
  await acted.report('fail', { failed: declined })
  await ask(address, `POST ${level16Home}/deadLetters/acted:redrive`)
  await (await startJob(address, 'acted', level16Home)).report('fail', { failed: declined })
}

/** Starts an attempt of `overruns`, and resolves when it has outlasted its timeout. */
export async function beginOverrun(address: string): Promise<void> {
  const worker = { workerId: 'slow', leaseTtl: '43200s', reportsTimeouts: true }
  const leaseToken = await lease(address, level16Home, { ...worker, handlers: ['overruns'] })
  await eventually('the overrun has begun', async () => {
    const call = `POST ${level16Home}/tasks/overruns:heartbeat`
    const said = JSON.stringify(await ask(address, call, { report: { leaseToken } }))
    return said.includes('TIMED_OUT') || said
  })
}
