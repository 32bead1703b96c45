// The watchdog's thread (see watchdog.ts). It pings the main thread, and adds up the CPU time that
// the main thread uses while a ping is unanswered.
//   WATCHDOG-1. Only CPU time in user mode counts. A thread that is suspended, starved, swapping or
//       waiting for a disk uses next to none, and restarting it would only make things worse.

import { once } from 'node:events'
import { readFileSync, write } from 'node:fs'
import type { Debugger, Session } from 'node:inspector'
import { parentPort, workerData } from 'node:worker_threads'
import { pause, systemClock } from '#base/clock'
import { isJournal, markPriority } from './system-journal.ts'
import type { WatchdogSettings } from './watchdog.ts'

const { stuckAfterMs, node } = workerData as WatchdogSettings
const checkIntervalMs = Math.min(1_000, stuckAfterMs / 10)
/** Neither a main thread in native code nor a full log pipe delays the exit beyond this. */
const stepMsMax = 10_000
/** One stack shows only a part of an asynchronous loop, so several are logged. */
const sampleCount = 5
const framesMax = 20
/** Linux reports CPU time to programs in hundredths of a second. */
const msPerTick = 10
/** The exit code that a shell reports for SIGKILL. */
const killedExit = 137

await waitUntilStuck()
await reportAndExit()

async function waitUntilStuck(): Promise<void> {
  let isAnswered = true
  parentPort?.on('message', () => (isAnswered = true))
  let lastCpuMs = readMainThreadCpuMs()
  for (let busyMs = 0; busyMs < stuckAfterMs;) {
    if (isAnswered) parentPort?.postMessage('ping', [])
    isAnswered = false
    await pause(systemClock, checkIntervalMs)
    const cpuMs = readMainThreadCpuMs()
    // A guest's kernel may charge the whole pause of its virtual machine to the running thread, so
    // one check never counts for more than its interval.
    const usedMs = Math.min(cpuMs - lastCpuMs, checkIntervalMs) || 0
    busyMs = isAnswered ? 0 : busyMs + usedMs
    lastCpuMs = cpuMs
  }
}

/** Returns NaN if the time cannot be read, for example while no file descriptor is free. */
function readMainThreadCpuMs(): number {
  // Other systems tell us only the time of the whole process.
  if (process.platform !== 'linux') return process.cpuUsage().user / 1_000
  try {
    const stat = readFileSync(`/proc/self/task/${process.pid}/stat`, 'latin1')
    // utime is the twelfth field after the thread's name, which may itself contain spaces.
    return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[11]) * msPerTick
  } catch {
    return Number.NaN
  }
}

async function reportAndExit(): Promise<void> {
  const stacks = new Set<string>()
  const session = await connectInspector().catch(() => undefined)
  if (session !== undefined) await tryInTime(sampleStacks(session, stacks))
  await tryInTime(logStuck([...stacks].join('\n\n')))
  // `process.exit` would end only this thread. Everything acknowledged is on disk already.
  process.kill(process.pid, 'SIGKILL')
  // The first process of a container is immune to its own signals, so make its main thread exit.
  session?.post('Runtime.evaluate', { expression: `process.reallyExit(${killedExit})` })
}

function tryInTime(step: Promise<void>): Promise<void> {
  return Promise.race([step.catch(() => {}), pause(systemClock, stepMsMax)])
}

/** The inspector can interrupt running JavaScript. A session within the process opens no port. */
async function connectInspector(): Promise<Session> {
  const session = new (await import('node:inspector')).Session()
  session.connectToMainThread()
  return session
}

async function sampleStacks(session: Session, stacks: Set<string>): Promise<void> {
  const urls = new Map<string, string>()
  const formatFrame = ({ functionName, location }: Debugger.CallFrame): string =>
    `at ${functionName || 'anonymous'} (${urls.get(location.scriptId)}:${location.lineNumber + 1})`
  session.on('Debugger.scriptParsed', ({ params }) => urls.set(params.scriptId, params.url))
  session.post('Debugger.enable')
  const readStackAfter = async (command: string): Promise<string> => {
    session.post(command)
    const [paused] = await once(session, 'Debugger.paused')
    const { callFrames } = (paused as { params: Debugger.PausedEventDataType }).params
    return callFrames.slice(0, framesMax).map(formatFrame).join('\n')
  }
  for (let sample = 0; sample < sampleCount; sample += 1) {
    const stack = await readStackAfter('Debugger.pause')
    // Between two promise callbacks, the stack shows none of our code.
    const isBetween = stack === '' || stack.startsWith('at processTicksAndRejections')
    stacks.add(isBetween ? await readStackAfter('Debugger.stepInto') : stack)
    session.post('Debugger.resume')
    await once(session, 'Debugger.resumed')
    await pause(systemClock, 5)
  }
}

/** Writes to the file descriptor, because a thread's own stdout goes through the main thread. */
function logStuck(stack: string): Promise<void> {
  const time = new Date(systemClock.wallMs()).toISOString()
  const msg =
    `the main thread has computed for ${stuckAfterMs} ms without handling any input, so the ` +
    'process ends itself; this is a bug, please report it with the stack'
  const line = JSON.stringify({ level: 'fatal', time, node, event: 'stuck', stack, msg })
  const marked = isJournal(1) ? markPriority(line, 'fatal') : line
  return new Promise((resolve) => write(1, `${marked}\n`, () => resolve()))
}
