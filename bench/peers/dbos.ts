// Runs workflows of empty steps in DBOS, a library that stores each step in PostgreSQL.

import { installPeerPackages, peerPackage } from './peer-packages.ts'
import { postgresAddress, startTunedPostgres } from './postgresql.ts'

/** Runs one job with this many steps, and resolves when it has ended. */
export type RunSteps = (stepCount: number) => Promise<unknown>

interface Dbos {
  setConfig(config: object): void
  registerWorkflow(workflow: RunSteps, options: { name: string }): RunSteps
  runStep(work: () => Promise<number>, options: { name: string }): Promise<number>
  launch(): Promise<void>
  shutdown(options: { deregister: boolean }): Promise<void>
}

/** A workflow is called directly, which is faster than through one of DBOS's queues. */
export async function withDbos<T>(measure: (runSteps: RunSteps) => Promise<T>): Promise<T> {
  await installPeerPackages()
  const { DBOS } = await peerPackage<{ DBOS: Dbos }>('@dbos-inc/dbos-sdk')
  const server = await startTunedPostgres()
  await using started = new AsyncDisposableStack()
  started.defer(() => server.stop())
  try {
    const workflow: RunSteps = async (stepCount) => {
      for (let at = 0; at < stepCount; at += 1) {
        await DBOS.runStep(async () => at, { name: `step-${at}` })
      }
    }
    const runSteps = DBOS.registerWorkflow(workflow, { name: 'steps' })
    const systemDatabaseUrl = postgresAddress(server.port)
    DBOS.setConfig({ name: 'bench', systemDatabaseUrl, runAdminServer: false, logLevel: 'error' })
    await DBOS.launch()
    return await measure(runSteps)
  } finally {
    await DBOS.shutdown({ deregister: true })
  }
}
