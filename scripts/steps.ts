// Runs the steps of a build or a check in order, until one fails. It prints one line for each step,
// with its result and duration.

import { spawn } from 'node:child_process'
import { join } from 'node:path'

export const root: string = join(import.meta.dirname, '..')

export type StepResult =
  | { readonly ok: true; readonly note?: string | undefined }
  | { readonly ok: false; readonly output: string }

export interface Step {
  readonly name: string
  /** The command that repeats this step alone. */
  readonly again: string
  run(): Promise<StepResult>
}

/**
 * Returns whether all steps passed. At the first failure it prints that step's output and stops.
 */
export async function runSteps(steps: readonly Step[]): Promise<boolean> {
  for (const step of steps) {
    const startedAt = performance.now()
    const result = await step.run()
    const note = result.ok ? (result.note ?? '') : ''
    console.log(
      formatStepLine(result.ok ? 'pass' : 'FAIL', step.name, performance.now() - startedAt, note),
    )
    if (result.ok) continue
    console.log(`\n${result.output.trimEnd()}\n\n${step.name} failed; alone: ${step.again}`)
    return false
  }
  return true
}

export function formatStepLine(mark: string, name: string, ms: number, note: string): string {
  const text = `${mark.padEnd(4)} ${name.padEnd(52)} ${formatSeconds(ms).padStart(8)}`
  return note === '' ? text : `${text}  ${note}`
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}

export interface CommandResult {
  /** Exit code; null if a signal ended it or it could not be started. */
  readonly code: number | null
  /** The combined stdout and stderr, in the order of arrival. */
  readonly output: string
}

/** Runs a program in the root of the project, without a shell. */
export function runCommand(file: string, args: readonly string[]): Promise<CommandResult> {
  return new Promise((resolve) => {
    const child = spawn(file, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] })
    const chunks: Buffer[] = []
    child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
    child.stderr.on('data', (chunk: Buffer) => chunks.push(chunk))
    child.once('error', (cause) => resolve({ code: null, output: cause.message }))
    child.once('close', (code) => resolve({ code, output: Buffer.concat(chunks).toString() }))
  })
}

/** Builds a step that runs a tool from node_modules/.bin, and passes if the tool exits with 0. */
export function commandStep(
  name: string,
  tool: string,
  args: readonly string[],
  note: (output: string) => string | undefined = () => undefined,
): Step {
  return {
    name,
    again: ['node_modules/.bin/' + tool, ...args].join(' '),
    run: async () => {
      const ran = await runCommand(join(root, 'node_modules', '.bin', tool), args)
      return ran.code === 0
        ? { ok: true, note: note(ran.output) }
        : { ok: false, output: ran.output }
    },
  }
}
