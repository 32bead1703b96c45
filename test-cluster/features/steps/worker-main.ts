// The model's Node worker. It prints what its handlers do. Its arguments are the lease time in
// seconds and the number of slots.

import { setTimeout as sleep } from 'node:timers/promises'
import { application, type RunContext } from '#sdk'
import { programJob, ProgramRun, type WorkerProcess } from './program-job.ts'
import type { ProgramInput } from './programs.ts'

const ignore = (): void => {}
const own: WorkerProcess = {
  report: (event) => process.stdout.write(`${JSON.stringify(event)}\n`),
  work: (ms) => sleep(ms),
  pause: sleep,
  watchSleep: (_step, _ms, take) => take(),
  firstSteps: [],
}
const run = (input: unknown, context: RunContext): Promise<string> =>
  new ProgramRun(own, input as ProgramInput, context).finish()

await application({ name: 'model', jobs: [programJob] }).work({
  handlers: { program: { run } },
  concurrency: Number(process.argv[3]),
  leaseTtl: `${process.argv[2]}s`,
  declare: false,
  log: ignore,
  onError: ignore,
  onHandlerError: ignore,
})
