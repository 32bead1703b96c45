// Takes the steps of the jobs in fill/level-15.ts.

import { level15Home, makeSignal } from '../fill/level-15.ts'
import { beginWait } from '../checks/level-15.ts'
import { ask } from '../rest.ts'
import { startJob } from '../executors/step-worker.ts'

const declined = { message: 'the card was declined', errorType: 'CardError' }

export async function waitForSignals(address: string): Promise<void> {
  await beginWait(address, 'waits', '100d')
  await beginWait(address, 'times-out', '20h')
  await beginWait(address, 'answered', '100d')
  const { call, body } = makeSignal('answered')
  await ask(address, call, body)

  // This handler throws because no signal has come, so its job is a dead letter.
  await beginWait(address, 'timed-out', '0.001s')
  const timedOut = await startJob(address, 'timed-out', level15Home)
  await timedOut.report('fail', { failed: { message: 'nobody has answered', permanent: true } })
}

export async function takeParallelSteps(address: string): Promise<void> {
  // The second outcome overtakes the first, and a third step goes into its backoff.
  const parallel = await startJob(address, 'parallel', level15Home)
  await parallel.send('saveStep', { name: 'second', result: '2', sequence: 2 })
  await parallel.send('saveStep', { name: 'first', result: '1', sequence: 1 })
  await parallel.send('saveStep', { name: 'ship', failure: declined, sequence: 3 })
  await parallel.report('fail', { failed: declined })

  // The handler takes a step after a failure. The redrive remembers that, and stays unstarted.
  const compensates = await startJob(address, 'compensates', level15Home)
  await compensates.send('saveStep', { name: 'ship', failure: { ...declined, permanent: true } })
  await compensates.send('saveStep', { name: 'refund', result: 'true' })
  await compensates.send('saveStep', { name: 'ship', uncaught: true })
  await compensates.report('fail', { failed: { ...declined, permanent: true } })
  await ask(address, `POST ${level15Home}/deadLetters/compensates:redrive`, { force: true })

  // The attempt ends while the function of a step is running.
  const reports = await startJob(address, 'reports', level15Home)
  const progress = { runningSteps: [{ name: 'render', runTime: '2s' }] }
  await reports.report('heartbeat', { progress })
  await reports.report('fail', { failed: { ...declined, permanent: true } })
}
