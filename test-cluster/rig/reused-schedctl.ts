// Runs the schedctl commands of a test in processes that it reuses. Loading the program costs far
// more than most commands, above all those that load the engine too.

import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import type { Ran } from '../../cli/testing/schedctl-process.ts'

interface Owner {
  after(cleanUp: () => Promise<void>): void
}

const main = join(import.meta.dirname, '../../cli/testing/repeat-main.ts')
const idleProcesses = new WeakMap<Owner, ChildProcess[]>()

/** The command has no stdin. Variables stay set for the owner's later commands. */
export async function runSchedctl(
  owner: Owner,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<Ran> {
  const idle = idleProcesses.get(owner) ?? []
  idleProcesses.set(owner, idle)
  const child = idle.pop() ?? startProcess(owner)
  const ended = new AbortController()
  const onExit = (code: number | null): void => ended.abort(`${args.join(' ')}: exit ${code}`)
  child.once('exit', onExit).send(env)
  child.send(args)
  const [ran] = (await once(child, 'message', { signal: ended.signal })) as [Ran]
  idle.push(child.off('exit', onExit))
  return ran
}

function startProcess(owner: Owner): ChildProcess {
  const child = fork(main, {
    env: compileCache,
    execArgv: [],
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  const exited = once(child, 'exit')
  owner.after(async () => {
    child.kill('SIGKILL')
    await exited
  })
  return child
}
