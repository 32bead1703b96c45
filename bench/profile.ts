// Summarizes the nodes' V8 CPU profiles for the measured period, by function and by the steps that
// profile-steps.ts defines.
//
// Samples measure wall time, so on a busy machine they include time in which a thread waited for a
// CPU. All times are therefore scaled to the CPU time that the kernel reports for the threads.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { classifyFrame } from './profile-steps.ts'

export interface FunctionTime {
  /** `folder/file.ts:line function`, or a name in parentheses for what is not JavaScript. */
  readonly name: string
  /** Microseconds of CPU per task. */
  readonly us: number
}

export interface ProfileSummary {
  readonly totalUs: number
  readonly steps: readonly FunctionTime[]
  readonly self: readonly FunctionTime[]
  readonly inclusive: readonly FunctionTime[]
}

export interface ProfileWindow {
  readonly fromUs: number
  readonly untilUs: number
  /** The CPU time of all profiled threads during the window. */
  readonly mainMs: number
  readonly tasks: number
}

interface ProfileFile {
  readonly nodes: readonly ProfileNode[]
  readonly startTime: number
  readonly samples: readonly number[]
  readonly timeDeltas: readonly number[]
}

interface ProfileNode {
  readonly id: number
  readonly callFrame: {
    readonly functionName: string
    readonly url: string
    readonly lineNumber: number
  }
  readonly children?: readonly number[]
}

interface Frame {
  readonly name: string
  readonly step: string | undefined
  readonly parent: Frame | undefined
}

const root = join(import.meta.dirname, '..')
const notWork = new Set(['(idle)', '(root)'])

export function summariseProfiles(directory: string, window: ProfileWindow): ProfileSummary {
  const self = new Map<string, number>()
  const inclusive = new Map<string, number>()
  const steps = new Map<string, number>()
  let sampledUs = 0
  for (const file of readdirSync(directory).filter((name) => name.endsWith('.cpuprofile'))) {
    const profile = JSON.parse(readFileSync(join(directory, file), 'utf8')) as ProfileFile
    for (const [frame, us] of sumTimeByFrame(profile, window)) {
      if (notWork.has(frame.name)) continue
      sampledUs += us
      add(self, frame.name, us)
      add(steps, stepOfStack(frame), us)
      const seen = new Set<string>()
      for (let at: Frame | undefined = frame; at !== undefined; at = at.parent) seen.add(at.name)
      for (const name of seen) add(inclusive, name, us)
    }
  }
  const scale = (window.mainMs * 1_000) / Math.max(1, sampledUs) / Math.max(1, window.tasks)
  return {
    totalUs: (window.mainMs * 1_000) / Math.max(1, window.tasks),
    steps: rankByTime(steps, scale),
    self: rankByTime(self, scale),
    inclusive: rankByTime(inclusive, scale),
  }
}

function sumTimeByFrame(profile: ProfileFile, window: ProfileWindow): Map<Frame, number> {
  const frames = buildFrames(profile.nodes)
  const times = new Map<Frame, number>()
  let atUs = profile.startTime
  for (const [i, id] of profile.samples.entries()) {
    const deltaUs = profile.timeDeltas[i] ?? 0
    atUs += deltaUs
    const frame = frames.get(id)
    if (frame === undefined || atUs < window.fromUs || atUs > window.untilUs) continue
    times.set(frame, (times.get(frame) ?? 0) + deltaUs)
  }
  return times
}

function buildFrames(nodes: readonly ProfileNode[]): Map<number, Frame> {
  const parents = new Map<number, number>()
  for (const node of nodes) for (const child of node.children ?? []) parents.set(child, node.id)
  const byId = new Map(nodes.map((node) => [node.id, node]))
  const frames = new Map<number, Frame>()
  const frameOf = (id: number): Frame | undefined => {
    const known = frames.get(id)
    const node = byId.get(id)
    if (known !== undefined || node === undefined) return known
    const parent = parents.get(id)
    const { functionName, url, lineNumber } = node.callFrame
    // Packages may be linked from elsewhere.
    const path = url
      .replace(`file://${root}/`, '')
      .replace(/^file:.*\/node_modules\//, 'node_modules/')
    const name =
      path === '' ? functionName || '(anonymous)' : `${path}:${lineNumber + 1} ${functionName}`
    const frame: Frame = {
      name,
      step: classifyFrame(path, functionName),
      parent: parent === undefined ? undefined : frameOf(parent),
    }
    frames.set(id, frame)
    return frame
  }
  for (const { id } of nodes) frameOf(id)
  return frames
}

/** Attributes a stack to the step of its innermost frame that belongs to one. */
function stepOfStack(leaf: Frame): string {
  for (let at: Frame | undefined = leaf; at !== undefined; at = at.parent) {
    if (at.step !== undefined) return at.step
  }
  return 'other'
}

function add(map: Map<string, number>, name: string, us: number): void {
  map.set(name, (map.get(name) ?? 0) + us)
}

function rankByTime(map: ReadonlyMap<string, number>, scale: number): FunctionTime[] {
  return [...map].map(([name, us]) => ({ name, us: us * scale })).sort((a, b) => b.us - a.us)
}
