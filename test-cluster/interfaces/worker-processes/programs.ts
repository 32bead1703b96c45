// Says how to start the worker process of each language, and the worker of shell commands. A
// function returns undefined if the language's tools are missing, and has then skipped the test.

import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { goModule } from '../clients/drivers.ts'
import { buildCache } from '../clients/programs.ts'
import { goFor } from '#test-cluster/rig/servers/go'
import { pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'

export interface Program {
  /** The command line, to which a case may add `--stop-timeout DURATION`. */
  readonly command: readonly string[]
  readonly env?: NodeJS.ProcessEnv
  /** Whether a job can block the code that renews its lease. Only then is there a job `block`. */
  readonly canBlock?: boolean
  /** A command has no log, and is not told of a shutdown until it is stopped. */
  readonly runsCommands?: boolean
  /** The options with which the worker runs each job in a process of its own. */
  readonly withProcesses?: readonly string[]
}

const here = (path: string): string => join(import.meta.dirname, path)
const holdScript = 'echo $TASK_ID >> began; while [ -e hold ]; do sleep 1; done'

export const programs: Readonly<Record<string, (t: TestContext) => Promise<Program | undefined>>> =
  {
    typescript: async () => ({
      command: [process.execPath, here('program-main.ts')],
      canBlock: true,
    }),

    async python(t) {
      const python = await pythonFor(t)
      if (python === undefined) return undefined
      return {
        command: [python, '-m', 'schedd', 'worker', 'program'],
        env: { ...pythonEnv, PYTHONPATH: `${pythonEnv.PYTHONPATH}:${import.meta.dirname}` },
        canBlock: true,
        withProcesses: ['--processes', '2'],
      }
    },

    async go(t) {
      const go = await goFor(t)
      if (go === undefined) return undefined
      const program = join(buildCache, 'go-worker-process')
      await go.run(`go build -o '${program}' '${here('program.go')}'`, goModule)
      return { command: [program], env: { GORACE: `${go.env['GORACE']} halt_on_error=1` } }
    },

    commands: async () => ({
      command: [
        ...[process.execPath, here('../../../cli/main.ts'), 'worker', 'exec'],
        ...[`--command=hold=${holdScript}`, `--command=ignore=${holdScript}`],
        // The parent of a command's shell is the worker of this case.
        '--command=crash=kill -KILL $PPID',
      ],
      runsCommands: true,
    }),
  }
