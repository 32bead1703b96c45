// Renders the report of a chaos run as a self-contained HTML page. timeline.ts draws its chart.

import {
  measureDispatchDelays,
  measureLeaderGaps,
  inconclusiveReasons,
  formatPercentiles,
} from './findings.ts'
import { shardCount } from './rig.ts'
import type { RunResult } from './run.ts'
import { drawTimeline, escapeHtml } from './timeline.ts'

const style = `
  :root { color-scheme: light dark; --ink: #1c2430; --soft: #667085; --line: #e4e7ec; --back: #fff;
    --fault: #f9c9c0; --leads: #3b6fb6; --done: #8fb4e3; --refused: #e0b04a; --lost: #c4452f; }
  @media (prefers-color-scheme: dark) { :root { --ink: #e6e9ef; --soft: #98a2b3; --line: #2c3442;
    --back: #12161d; --fault: #6b2d24; --leads: #7fa8e0; --done: #3f6ca6; } }
  body { margin: 2rem auto; max-width: 1160px; padding: 0 1rem; color: var(--ink);
    background: var(--back); font: 15px/1.5 system-ui, sans-serif; }
  h1 { font-size: 1.4rem; margin: 0 } h2 { font-size: 1rem; margin: 2rem 0 .5rem }
  p { margin: .25rem 0 1rem; color: var(--soft) }
  .verdict { font-weight: 600; color: var(--ink) } .bad { color: var(--lost) }
  table { border-collapse: collapse; width: 100% } td, th { text-align: left; padding: .35rem .75rem
    .35rem 0; border-bottom: 1px solid var(--line); vertical-align: top }
  th { color: var(--soft); font-weight: 500 } td:first-child { white-space: nowrap }
  li { overflow-wrap: anywhere }
  svg { width: 100%; height: auto; font: 12px system-ui, sans-serif }
  svg text { fill: var(--ink) } .name, .small { text-anchor: end } .heading { font-weight: 600 }
  svg .small, svg .tickname { fill: var(--soft); font-size: 11px } .tickname { text-anchor: middle }
  svg .key { fill: var(--soft); font-size: 11px } svg .what { font-size: 11px }
  .shade { fill: var(--fault); fill-opacity: .18 } .healed { stroke: var(--soft); fill: none;
    stroke-dasharray: 4 3 }
  .lane { fill: none; stroke: var(--line) } .fault { fill: var(--fault) }
  .leads { fill: var(--leads); fill-opacity: .55; pointer-events: none } .done { fill: var(--done) }
  .refused { fill: var(--refused) } .lost { fill: var(--lost) }
  .late { fill: var(--leads); fill-opacity: .6 } .grid, .tick { stroke: var(--line); fill: none }`

export function renderPage(result: RunResult): string {
  const { scenario, seed, recorder, history, target, violations } = result
  const voids = inconclusiveReasons(result)
  const late = measureDispatchDelays(result).map(({ lateMs }) => lateMs)
  const title = `${scenario.name}, seed ${seed}`
  const seconds = (at: number): string => ((at - recorder.beganMs) / 1_000).toFixed(1)
  const renderProof = (proof: string | undefined): string =>
    proof === undefined ? '<span class="bad">nothing</span>' : escapeHtml(proof)
  const faults = recorder.faults.map(({ what, fromMs, untilMs, proof }) => {
    const when = `${seconds(fromMs)} to ${seconds(untilMs)} s`
    return `<tr><td>${when}</td><td>${escapeHtml(what)}</td><td>${renderProof(proof)}</td></tr>`
  })
  const rows = [
    ['Tasks acknowledged', history.acknowledged().length],
    ['Attempts that arrived', target.arrivals.length],
    ['Calls', recorder.calls.length],
    ['Dispatch delay', formatPercentiles(late)],
    ['Shards without a leader', formatPercentiles(measureLeaderGaps(result))],
    ['From the heal until all was over', `${(result.settledMs / 1_000).toFixed(1)} s`],
    ['States of replicas compared', result.stateHashesCompared],
  ].map(([name, value]) => `<tr><td>${name}</td><td>${value}</td></tr>`)
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>schedd chaos: ${escapeHtml(title)}</title><style>${style}</style>
<h1>${escapeHtml(title)}</h1>
<p>${escapeHtml(scenario.about)}</p>
${renderVerdict(violations, voids)}
${drawTimeline(result)}
<p>Blue in a node's lane: how many of the ${shardCount} shards it leads. Red: something is done to
it.</p>
<h2>Faults</h2>
<table><tr><th>When</th><th>What</th><th>What shows that it took effect</th></tr>
${faults.join('\n')}</table>
<h2>Numbers</h2>
<table>${rows.join('')}</table>
</html>
`
}

function renderVerdict(violations: readonly string[], voids: readonly string[]): string {
  const list = (items: readonly string[]): string =>
    `<ul>${items.map((item) => `<li>${escapeHtml(item)}</li>`).join('')}</ul>`
  if (violations.length > 0) {
    return `<div class="verdict bad">Violated ${violations.length} times</div>${list(violations)}`
  }
  if (voids.length > 0) return `<div class="verdict">This run proves nothing</div>${list(voids)}`
  return '<div class="verdict">Passed: nothing lost, early, doubled or forgotten</div>'
}
