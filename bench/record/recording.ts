// The recording holds the figures of the recorded run. This file adds a benchmark's report to it.

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ComparedRun } from '../comparison.ts'
import type { Figure } from '../distribution.ts'
import type { SceneRun } from '../everyday/table.ts'
import type { MachineFacts } from '../machine-load.ts'
import type { ScenarioResult } from '../scenario.ts'
import type { StepName } from './plan.ts'

/** One system's results in one step. Each figure has a value for each pass, or null. */
export interface SideResults {
  readonly figures: Record<string, (number | null)[]>
  readonly faults: string[]
}

export interface Recording {
  readonly commit: string
  readonly machine: Omit<MachineFacts, 'disk' | 'load'>
  readonly steps: { [name in StepName]?: { passes: number; sides: Record<string, SideResults> } }
}

/** The part of a benchmark's `--json` that is recorded. */
export interface Report {
  readonly commit: string
  readonly machine: MachineFacts
  readonly measured: readonly (
    | { readonly passes: readonly (readonly SceneRun[])[] }
    | { readonly side: string; readonly figures: readonly Figure[] }
    | { readonly runs: readonly ComparedRun[] }
    | {
        readonly name: string
        readonly repetitions: readonly { figures: readonly Figure[]; result: ScenarioResult }[]
      }
  )[]
}

const path = join(import.meta.dirname, 'recording.json')

export function readRecording(): Recording | undefined {
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Recording) : undefined
}

export function writeRecording(recording: Recording): void {
  const text = JSON.stringify(recording, null, 2)
  const joinNumbers = (list: string): string => list.replaceAll(/\s/g, '').replaceAll(',', ', ')
  writeFileSync(path, `${text.replaceAll(/\[\n(?:[-\d\s.,e]|null)+\]/g, joinNumbers)}\n`)
}

/** Adds the report as the step's next pass. Without a recording, it begins one. */
export function addPass(earlier: Recording | undefined, name: StepName, report: Report): Recording {
  const { disk: _disk, load: _load, ...machine } = report.machine
  // Deleting the old recording marks the checkout as changed, but the product's code is checked.
  const recording = earlier ?? { commit: report.commit.replace('+', ''), machine, steps: {} }
  const step = (recording.steps[name] ??= { passes: 0, sides: {} })
  for (const { side, figures, faults } of report.measured.flatMap(listRuns)) {
    const results = (step.sides[side] ??= { figures: {}, faults: [] })
    results.faults.push(...faults.slice(0, 1))
    for (const figure of figures.filter(({ value }) => Number.isFinite(value))) {
      const values = (results.figures[figure.name] ??= [])
      while (values.length < step.passes) values.push(null)
      values[step.passes] = Number(figure.value.toPrecision(4))
    }
  }
  step.passes += 1
  return recording
}

function listRuns(measured: Report['measured'][number]): Omit<SceneRun, 'scene'>[] {
  if ('passes' in measured) {
    return measured.passes.flat().map((run) => {
      const figures = run.figures.map((one) => ({ ...one, name: `${run.scene}: ${one.name}` }))
      return { ...run, figures }
    })
  }
  if ('side' in measured) return [{ ...measured, faults: [] }]
  if ('runs' in measured) return measured.runs.map((run) => ({ ...run, side: run.contestant.id }))
  return measured.repetitions.map(({ figures, result }) => ({
    side: 'schedd',
    figures,
    faults: result.faults,
  }))
}
