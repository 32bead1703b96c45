// Generates programs of steps, and computes what an undisturbed run of one returns. A program
// passes a value from step to step, so a skipped, swapped or foreign result changes its own.

import type { Prng } from '#base/prng'
import { hash53 } from '#engine/kernel/hash'

export type Program = readonly Instruction[]

export type Instruction = { readonly name: string } & (
  | { readonly type: 'run'; readonly failureCount: number; readonly workMs: number }
  /** This step fails permanently until its job has been redriven. */
  | { readonly type: 'broken' }
  | { readonly type: 'sleep'; readonly ms: number }
  | { readonly type: 'call' | 'enqueue'; readonly program: Program }
  | { readonly type: 'loop'; readonly count: number; readonly repeatsName: boolean }
  | { readonly type: 'parallel'; readonly branches: readonly Program[] }
  /** This step never succeeds. The handler catches its failure, and runs the fallback. */
  | { readonly type: 'catch'; readonly doom: Doom; readonly fallback: Program }
)

const dooms = ['retries', 'permanent', 'child'] as const
type Doom = (typeof dooms)[number]

export interface ProgramInput {
  readonly program: Program
  readonly value: number
  /** The root task and the steps that lead to this job. A root has none. */
  readonly path?: string
  readonly isDoomed?: boolean
}

export function drawProgram(prng: Prng, depth = 2, prefix = '', isAlone = true): Program {
  return Array.from({ length: prng.range(1, 3 + depth) }, (_, at): Instruction => {
    const name = `${prefix}${at}`
    const leaves = ['run', 'run', 'sleep', 'loop'] as const
    const inner = ['call', 'call', 'enqueue', 'parallel', 'parallel', 'catch', 'broken'] as const
    const type = prng.pick(depth === 0 ? leaves : [...leaves, ...inner])
    switch (type) {
      case 'run':
        return { type, name, failureCount: prng.pick([0, 0, 1, 2]), workMs: prng.range(0, 2_000) }
      case 'broken':
        return { type, name }
      case 'sleep':
        return { type, name, ms: prng.pick([0, 300, 4_000, 15_000]) }
      case 'call':
      case 'enqueue':
        return { type, name, program: drawProgram(prng, depth - 1) }
      case 'loop':
        return { type, name, count: prng.range(2, 5), repeatsName: isAlone }
      case 'parallel': {
        const draw = (side: string): Program => drawProgram(prng, depth - 1, name + side, false)
        return { type, name, branches: ['a', 'b', 'c'].slice(prng.range(0, 2)).map(draw) }
      }
      case 'catch': {
        const fallback = drawProgram(prng, depth - 1, `${name}f`, isAlone)
        return { type, name, doom: prng.pick(dooms), fallback }
      }
    }
  })
}

export const mixValue = (...parts: readonly (number | string)[]): number => hash53(parts.join(' '))

export function computeResult(program: Program, start: number): number {
  return program.reduce((value, one): number => {
    switch (one.type) {
      case 'run':
      case 'broken':
        return mixValue(value, one.name)
      case 'sleep':
      case 'enqueue':
        return value
      case 'call':
        return computeResult(one.program, value)
      case 'loop':
        return Array.from({ length: one.count }).reduce<number>(
          (sum, _, at) => mixValue(sum, `${one.name}-${at}`),
          value,
        )
      case 'parallel':
        return mixValue(...one.branches.map((branch) => computeResult(branch, value)))
      case 'catch':
        return computeResult(one.fallback, value)
    }
  }, start)
}

/** Lists the steps of one job that enqueue another. */
export function listEnqueues(program: Program): string[] {
  return program.flatMap((one) => {
    if (one.type === 'parallel') return one.branches.flatMap(listEnqueues)
    if (one.type === 'catch') return listEnqueues(one.fallback)
    return one.type === 'enqueue' ? [one.name] : []
  })
}
