// Runs the attempt tests (the rows of table.ts) through `schedctl worker exec`. The shell command
// that the worker starts connects to this process, which sends it an exit code and its output.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { TestContext } from 'node:test'
import type { Path, RowContext, Run, TargetEvents } from './path.ts'
import { buildQueueName, rows } from './table.ts'

const name = 'exec'
const schedctl = join(import.meta.dirname, '../../../cli/main.ts')

/**
 * The task's payload is the port to connect to. A signal interrupts `read` with a status above 128,
 * and the script then reads again.
 */
const script = [
  'trap "echo told >&3" TERM',
  'exec 3<>/dev/tcp/127.0.0.1/$(cat)',
  'echo "$TASK_ID $TASK_ATTEMPT $TASK_LAST_ATTEMPT" >&3',
  'until read -r code text <&3; do [ $? -gt 128 ] || exit 9; done',
  'printf %s "$text"; exit $code',
].join('; ')

export function execPath(t: TestContext): Path {
  // Rows share one worker where they can, because a process for each row would cost a minute.
  const sharedQueues = rows
    .filter((row) => !row.worker?.isOwn)
    .map((row) => buildQueueName({ name }, row))
  let shared: Promise<ChildProcess> | undefined
  return {
    name,
    kind: 'exec',
    async open(place) {
      const { queue, needs, seen } = place
      const sockets: Socket[] = []
      const server = createServer((socket) => {
        sockets.push(socket)
        handleCommandConnection(socket, seen)
      })
      await once(server.listen(0, '127.0.0.1'), 'listening')
      let own: ChildProcess | undefined
      const end = async (signal: NodeJS.Signals): Promise<void> => {
        if (own?.kill(signal) === true) await once(own, 'exit')
      }
      const payload = String((server.address() as AddressInfo).port)
      return {
        address: { worker: { handler: 'job' }, payload },
        async start() {
          if (needs.isOwn) own = await startWorker(t, place, [queue], needs.concurrency)
          else await (shared ??= startWorker(t, place, sharedQueues, 100))
        },
        stop: () => end('SIGTERM'),
        kill: () => end('SIGKILL'),
        async close() {
          await end('SIGKILL')
          server.close()
          for (const socket of sockets) socket.destroy()
        },
      }
    },
  }
}

async function startWorker(
  t: TestContext,
  { node, seen }: RowContext,
  queues: readonly string[],
  concurrency: number,
): Promise<ChildProcess> {
  const flags = [
    ...queues.map((queue) => `--queue=${queue}`),
    // When its input is a socket, bash reads the user's ~/.bashrc, which may take seconds.
    `--command=job=exec bash --norc -c '${script}'`,
    `--concurrency=${concurrency}`,
    '--stop-timeout=1ms',
  ]
  const env = { ...process.env, SCHEDCTL_ENDPOINTS: node.client }
  const worker = spawn(process.execPath, [schedctl, 'worker', 'exec', ...flags], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  t.after(() => worker.kill('SIGKILL'))
  await new Promise((resolve, reject) => {
    worker.on('exit', () =>
      reject(new Error(`the worker has ended: ${seen.logLines.all.join('\n')}`)),
    )
    createInterface({ input: worker.stderr }).on('line', (line) => {
      seen.logLines.add(line)
      if (line.includes('waiting for tasks')) resolve(line)
    })
  })
  return worker
}

function handleCommandConnection(socket: Socket, seen: TargetEvents): void {
  let run: Run | undefined
  // A command that is killed resets its connection.
  const lines = createInterface({ input: socket }).on('error', () => {})
  lines.on('line', (line) => {
    if (run !== undefined) {
      seen.stops.add({ run })
      return
    }
    const [taskId = '', attempt, isLast] = line.split(' ')
    run = {
      taskId,
      attempt: Number(attempt),
      isLast: isLast === '1',
      finish(outcome) {
        socket.write(
          `${outcome.type === 'return' ? 0 : 1} ${'text' in outcome ? outcome.text : ''}\n`,
        )
      },
    }
    seen.runs.add(run)
  })
}
