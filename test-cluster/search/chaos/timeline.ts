// Draws the timeline of a chaos run as SVG: its faults, leaders, call results and dispatch delays.

import { measureDispatchDelays, type DelaySample } from './findings.ts'
import type { CallRecord } from './recorder.ts'
import { shardCount } from './rig.ts'
import type { RunResult } from './run.ts'

const width = 1_160
const left = 90
const right = 16
const laneHeight = 34
const chartHeight = 130
const gap = 34
const dispatchDelayMsMax = 100_000

type Scale = (ms: number) => number

const round = (value: number): string => value.toFixed(1)

export function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')
}

export function drawTimeline(result: RunResult): string {
  const { recorder, scenario } = result
  const endMs = Math.max(recorder.beganMs + 1, ...recorder.calls.map(({ untilMs }) => untilMs))
  const span = endMs - recorder.beganMs
  const x: Scale = (ms) =>
    left +
    ((Math.max(recorder.beganMs, Math.min(ms, endMs)) - recorder.beganMs) / span) *
      (width - left - right)
  const parts: string[] = []
  let top = 30
  for (const [i, zone] of scenario.zones.entries()) {
    parts.push(lane(result, { node: i + 1, zone, top, x }))
    top += laneHeight + 6
  }
  top += gap
  parts.push(callChart(recorder.calls, { top, x, beganMs: recorder.beganMs, span }))
  top += chartHeight + gap
  parts.push(delayChart(measureDispatchDelays(result), { top, x }))
  top += chartHeight
  parts.unshift(...backdrop(result, { bottom: top, x }))
  parts.push(axis(span, { top, x, beganMs: recorder.beganMs }))
  const size = `viewBox="0 0 ${width} ${top + 36}"`
  return `<svg ${size} role="img" aria-label="timeline of the run">${parts.join('\n')}</svg>`
}

/** Draws the background: a shaded band for each fault, and a line where all were healed. */
function backdrop(
  { recorder, healedMs }: RunResult,
  { bottom, x }: { readonly bottom: number; readonly x: Scale },
): string[] {
  const shades = recorder.faults.map(({ fromMs, untilMs }) => {
    const wide = round(Math.max(1, x(untilMs) - x(fromMs)))
    const box = `x="${round(x(fromMs))}" y="24" width="${wide}" height="${bottom - 24}"`
    return `<rect class="shade" ${box}/>`
  })
  const healed = round(x(healedMs))
  return [
    ...shades,
    `<path class="healed" d="M${healed} 20V${bottom}"/>`,
    `<text class="tickname" x="${healed}" y="14">all healed</text>`,
  ]
}

/** Draws one node's lane, with the number of shards that it leads and its faults. */
function lane(
  { recorder }: RunResult,
  at: { readonly node: number; readonly zone: string; readonly top: number; readonly x: Scale },
): string {
  const { node, zone, top, x } = at
  const led = new Set<number>()
  const steps: string[] = []
  const bottom = top + laneHeight
  const heightOf = (): string => round(bottom - (led.size / shardCount) * laneHeight)
  for (const record of recorder.leaders) {
    if (record.node !== node) continue
    steps.push(`H${round(x(record.ms))}`)
    if (record.leads) led.add(record.shard)
    else led.delete(record.shard)
    steps.push(`V${heightOf()}`)
  }
  const boxes: string[] = []
  const names: string[] = []
  for (const { nodes, what, fromMs, untilMs, proof } of recorder.faults) {
    if (!nodes.includes(node)) continue
    const title = `<title>${escapeHtml(`${what}: ${proof ?? 'no effect'}`)}</title>`
    const from = x(fromMs)
    const wide = Math.max(2, x(untilMs) - from)
    const box = `x="${round(from)}" y="${top}" width="${round(wide)}" height="${laneHeight}"`
    boxes.push(`<rect class="fault" ${box}>${title}</rect>`)
    // A letter is about seven pixels wide. A box that is too narrow for its label has only a
    // tooltip.
    const [name = ''] = what.split(' ')
    if (wide <= name.length * 7) continue
    names.push(`<text class="what" x="${round(from + 4)}" y="${top + 13}">${name}</text>`)
  }
  const wide = width - left - right
  return [
    `<text class="name" x="${left - 10}" y="${top + 15}">node ${node}</text>`,
    `<text class="small" x="${left - 10}" y="${top + 29}">zone ${escapeHtml(zone)}</text>`,
    `<rect class="lane" x="${left}" y="${top}" width="${wide}" height="${laneHeight}"/>`,
    ...boxes,
    `<path class="leads" d="M${left} ${bottom}${steps.join('')}H${width - right}V${bottom}Z"/>`,
    ...names,
  ].join('\n')
}

const kindOf = ({ outcome }: CallRecord): 'done' | 'refused' | 'lost' => {
  if (outcome === 'done') return 'done'
  const isLost = /UNAVAILABLE|DEADLINE|UNKNOWN|NO_LEADER/.test(outcome)
  return isLost ? 'lost' : 'refused'
}

function callChart(
  calls: readonly CallRecord[],
  at: { readonly top: number; readonly x: Scale; readonly beganMs: number; readonly span: number },
): string {
  const { top, x, beganMs, span } = at
  const binMs = span > 120_000 ? 2_000 : 1_000
  const bins = Array.from({ length: Math.ceil(span / binMs) }, () => ({
    done: 0,
    refused: 0,
    lost: 0,
  }))
  for (const call of calls) {
    const bin = bins[Math.floor((call.untilMs - beganMs) / binMs)]
    if (bin !== undefined) bin[kindOf(call)] += 1
  }
  const most = Math.max(1, ...bins.map(({ done, refused, lost }) => done + refused + lost))
  const bars = bins.flatMap((bin, i) => {
    const from = x(beganMs + i * binMs)
    const wide = Math.max(1, x(beganMs + (i + 1) * binMs) - from - 1)
    let bottom = top + chartHeight
    return kinds.map(([kind]) => {
      const height = (bin[kind] / most) * chartHeight
      bottom -= height
      const box = `x="${round(from)}" y="${round(bottom)}" height="${round(height)}"`
      return height === 0 ? '' : `<rect class="${kind}" ${box} width="${round(wide)}"/>`
    })
  })
  const perSecond = Math.round((most * 1_000) / binMs)
  return [
    heading('Calls per second', top),
    ...legend(top),
    `<text class="small" x="${left - 10}" y="${top + 10}">${perSecond}</text>`,
    ...bars,
  ].join('\n')
}

const kinds = [
  ['done', 'answered'],
  ['refused', 'refused'],
  ['lost', 'without an answer'],
] as const

const legend = (top: number): string[] =>
  kinds.map(([kind, name], i) => {
    const from = left + 130 + i * 90
    return (
      `<rect class="${kind}" x="${from}" y="${top - 19}" width="10" height="10"/>` +
      `<text class="key" x="${from + 15}" y="${top - 10}">${name}</text>`
    )
  })

function delayChart(
  late: readonly DelaySample[],
  at: { readonly top: number; readonly x: Scale },
): string {
  const { top, x } = at
  const decades = Math.log10(dispatchDelayMsMax)
  const y = (ms: number): number => {
    const share = Math.log10(Math.min(dispatchDelayMsMax, Math.max(1, ms))) / decades
    return top + chartHeight * (1 - share)
  }
  const lines = [
    [1, '1 ms'],
    [10, '10 ms'],
    [100, '100 ms'],
    [1_000, '1 s'],
    [10_000, '10 s'],
  ].map(([ms, label]) => {
    const height = round(y(Number(ms)))
    return (
      `<path class="grid" d="M${left} ${height}H${width - right}"/>` +
      `<text class="small" x="${left - 10}" y="${Number(height) + 4}">${label}</text>`
    )
  })
  const dots = late.map(
    ({ dueMs, lateMs }) =>
      `<circle class="late" cx="${round(x(dueMs))}" ` + `cy="${round(y(lateMs))}" r="2"/>`,
  )
  return [heading('How late each task arrived, by when it was due', top), ...lines, ...dots].join(
    '\n',
  )
}

const heading = (text: string, top: number): string =>
  `<text class="heading" x="${left}" y="${top - 10}">${text}</text>`

function axis(
  span: number,
  at: { readonly top: number; readonly x: Scale; readonly beganMs: number },
): string {
  const everyS = span > 150_000 ? 30 : span > 60_000 ? 10 : 5
  const count = Math.floor(span / 1_000 / everyS) + 1
  return Array.from({ length: count }, (_, i) => {
    const place = round(at.x(at.beganMs + i * everyS * 1_000))
    return (
      `<path class="tick" d="M${place} 20V${at.top + 4}"/>` +
      `<text class="tickname" x="${place}" y="${at.top + 20}">${i * everyS} s</text>`
    )
  }).join('\n')
}
