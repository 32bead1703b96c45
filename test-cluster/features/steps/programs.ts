// Generates programs of steps, and computes what an undisturbed run of one returns. A program
// passes a value from step to step, so a skipped, swapped or foreign result changes its own.
// program-job.ts, program_worker.py and go/main.go interpret the programs.

import { createHash } from 'node:crypto'
import type { Prng } from '#base/prng'

export type Program = readonly Instruction[]

/** The name of an instruction begins with the names of those around it, and a dot. */
export type Instruction = { readonly name: string } & (
  | {
      readonly type: 'run'
      readonly failureCount: number
      readonly workMs: number
      /** The handler waits this long before the step, outside of any step. */
      readonly pauseMs?: number
      /** The name that the client gets, if another step has it too. */
      readonly sharedName?: string
      /** If true, the test stalls the worker beyond its lease whenever the function runs. */
      readonly stalls?: boolean
    }
  /** `broken` fails until its job has been redriven, and `unstorable` returns what is not JSON. */
  | { readonly type: 'broken' | 'unstorable' }
  | { readonly type: 'doomed'; readonly doom: Doom }
  | { readonly type: 'sleep'; readonly ms: number }
  /** Waits `ms` for the signal of its name. If that is required and does not come, it throws. */
  | { readonly type: 'signal'; readonly ms: number; readonly isRequired?: boolean }
  | { readonly type: 'call' | 'enqueue'; readonly program: Program }
  | {
      readonly type: 'parallel'
      /** Selects among the language's ways to wait for all branches. See also `inHandlerTool`. */
      readonly tool: number
      readonly branches: readonly Program[]
      /**
       * With `inHandlerTool`, threads and goroutines take this long to begin, and the handler
       * reports how many of them had ended before its own branch.
       */
      readonly startMs?: number
    }
  | { readonly type: 'race'; readonly branches: readonly Program[] }
  /** A step of the body is doomed. The handler catches its failure, and runs the fallback. */
  | { readonly type: 'catch'; readonly body: Program; readonly fallback: Program }
)

/** The ways in which a step never succeeds. `misuse` calls a job that ends with InvalidStep. */
const dooms = ['retries', 'permanent', 'child', 'misuse', 'taken'] as const
export type Doom = (typeof dooms)[number]

/** With this tool, the handler starts the other branches, and then runs the first one itself. */
export const inHandlerTool = 6

/** A task has this id before any program runs. */
export const takenId = 'doomed-id'

/** No run of the model lasts this long, so only its signal ends a wait with this timeout. */
export const endlessMs = 86_400_000

export interface ProgramInput {
  readonly program: Program
  readonly value: string
  /** The root task, followed by `/name` for each call and `+name` for each enqueue since. */
  readonly path?: string
  readonly doom?: Doom
}

/** Where a program stands, and how long it may take. */
export interface Setting {
  readonly depth: number
  readonly prefix: string
  /** False where the handler may abandon the program, so that no redrive would mend it. */
  readonly mayBreak: boolean
  readonly workMsMax: number
  readonly sleepsMs: readonly number[]
}

const leaves = ['run', 'run', 'sleep', 'signal', 'loop'] as const
const inner = ['call', 'call', 'enqueue', 'parallel', 'parallel', 'race', 'catch', 'catch'] as const
const breaks = ['broken', 'broken', 'unstorable'] as const

export function drawProgram(prng: Prng, setting: Setting): Program {
  const { depth, prefix, mayBreak } = setting
  const types = depth > 0 ? [...leaves, ...inner] : leaves
  return Array.from({ length: prng.range(1, Math.max(3, 2 + depth)) }).flatMap((_, at) => {
    const type = mayBreak && prng.range(0, 8) === 0 ? prng.pick(breaks) : prng.pick(types)
    return drawInstructions(prng, type, { ...setting, prefix: `${prefix}${at}` })
  })
}

function drawInstructions(
  prng: Prng,
  type: (typeof leaves | typeof inner | typeof breaks)[number],
  setting: Setting,
): Program {
  const name = setting.prefix
  const below = { ...setting, depth: setting.depth - 1 }
  switch (type) {
    case 'run':
      return [{ ...drawRun(prng, setting, name), failureCount: prng.pick([0, 0, 1, 2]) }]
    case 'broken':
      return [{ type, name }]
    case 'unstorable':
      return [{ type, name: `${name}-unstorable` }]
    case 'sleep':
      return [{ type, name, ms: prng.pick(setting.sleepsMs) }]
    case 'signal':
      return [{ type, name, ms: prng.pick([...setting.sleepsMs, endlessMs, endlessMs]) }]
    case 'loop':
      return drawLoop(prng, setting, name)
    case 'call':
    case 'enqueue':
      return [{ type, name, program: drawProgram(prng, { ...below, prefix: '' }) }]
    case 'parallel':
      return [{ type, name, tool: drawTool(prng), branches: drawBranches(prng, below) }]
    case 'race':
      return [
        { type, name, branches: drawBranches(prng, { ...below, mayBreak: false }) },
        ...drawAftermath(prng, setting),
      ]
    case 'catch':
      return [drawCatch(prng, below), ...drawAftermath(prng, setting)]
  }
}

function drawTool(prng: Prng): number {
  return Math.min(inHandlerTool, prng.range(0, inHandlerTool + 2))
}

function drawRun(prng: Prng, { workMsMax }: Setting, name: string): Instruction & { type: 'run' } {
  return { type: 'run', name, failureCount: 0, workMs: prng.range(0, workMsMax) }
}

function drawLoop(prng: Prng, setting: Setting, sharedName: string): Program {
  return Array.from({ length: prng.range(2, 4) }, (_, at) => ({
    ...drawRun(prng, setting, `${sharedName}-${at}`),
    sharedName,
  }))
}

/** Goes on while losers may still wait, and then sleeps, so that a later pass replays it all. */
function drawAftermath(prng: Prng, setting: Setting): Program {
  const { prefix, sleepsMs } = setting
  const [first, ...others] = drawLoop(prng, setting, `${prefix}x`)
  const sleep = { type: 'sleep', name: `${prefix}z`, ms: prng.pick(sleepsMs) } as const
  return [addPause(prng, first as Instruction), ...others, sleep]
}

function addPause(prng: Prng, one: Instruction): Instruction {
  return one.type === 'run' ? { ...one, pauseMs: prng.pick([0, 20]) } : one
}

/** A branch begins with a step, as the manual asks, but may pause before a later one. */
function drawBranches(prng: Prng, setting: Setting): Program[] {
  return ['a', 'b', 'c'].slice(prng.range(0, 2)).map((side) => {
    const program = drawProgram(prng, { ...setting, prefix: `${setting.prefix}.${side}` })
    return program.map((one, at) => (at === 0 ? one : addPause(prng, one)))
  })
}

function drawCatch(prng: Prng, setting: Setting): Instruction {
  const name = setting.prefix
  const drawDoomed = (side: string): Program => [
    { type: 'doomed', name: `${name}.p.${side}`, doom: prng.pick(dooms) },
  ]
  const fallback = drawProgram(prng, { ...setting, prefix: `${name}.f` })
  if (prng.range(0, 3) === 0) return { type: 'catch', name, body: drawDoomed('d'), fallback }
  // The neighbour is slow, so that it is usually running when the doomed step fails.
  const slow = { ...drawRun(prng, setting, `${name}.p.n`), workMs: setting.workMsMax }
  const others = drawProgram(prng, { ...setting, prefix: `${name}.p.o`, mayBreak: false })
  const branches = [drawDoomed('d'), [slow], prng.pick([others, others, drawDoomed('e')])]
  return {
    type: 'catch',
    name,
    body: [{ type: 'parallel', name: `${name}.p`, tool: prng.range(0, 6), branches }],
    fallback: [{ ...drawRun(prng, setting, `${name}.r`), sharedName: slow.name }, ...fallback],
  }
}

export const isUnstorable = (name: string): boolean => name.endsWith('-unstorable')

export function mixValue(...parts: readonly string[]): string {
  return createHash('sha256').update(parts.join(' ')).digest('hex').slice(0, 12)
}

export function computeResult(program: Program, start: string): string {
  return program.reduce((value, one): string => {
    switch (one.type) {
      case 'run':
      case 'broken':
        return mixValue(value, one.name)
      case 'call':
        return computeResult(one.program, value)
      case 'parallel':
        return mixValue(...one.branches.map((branch) => computeResult(branch, value)))
      case 'catch':
        return computeResult(one.fallback, value)
      // Any branch may win a race, so the ledger checks only that the winner stays the same.
      default:
        return value
    }
  }, start)
}

/** Lists the steps of one job that enqueue another, unless the handler may abandon them. */
export function listEnqueues(program: Program): string[] {
  return program.flatMap((one) => {
    if (one.type === 'parallel') return one.branches.flatMap(listEnqueues)
    if (one.type === 'catch') return listEnqueues(one.fallback)
    return one.type === 'enqueue' ? [one.name] : []
  })
}

/** Returns the program as it was before a deploy added its waits for signals. */
export function removeSignalWaits(program: Program): Program {
  return program.flatMap((one): Program => {
    if ('branches' in one) return [{ ...one, branches: one.branches.map(removeSignalWaits) }]
    if (one.type !== 'catch') return one.type === 'signal' ? [] : [one]
    const [body, fallback] = [removeSignalWaits(one.body), removeSignalWaits(one.fallback)]
    return [{ ...one, body, fallback }]
  })
}

/** Lists the waits for signals of one job, without those of the jobs that it creates. */
export function listSignalWaits(program: Program): (Instruction & { type: 'signal' })[] {
  return program.flatMap((one) => {
    if ('branches' in one) return one.branches.flatMap(listSignalWaits)
    if (one.type === 'catch') return listSignalWaits([...one.body, ...one.fallback])
    return one.type === 'signal' ? [one] : []
  })
}
