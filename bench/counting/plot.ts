// Draws the benchmark's cost curves as a self-contained SVG image.

export interface Panel {
  readonly title: string
  readonly steps: readonly number[]
  /** Each line has one value per step, which is drawn relative to the line's first value. */
  readonly lines: readonly { readonly name: string; readonly values: readonly number[] }[]
}

const width = 240
const height = 190
const margin = { left: 34, top: 30, right: 12, bottom: 28 }
/**
 * The range of the vertical axis, as multiples of the first value. Values outside it are clamped.
 */
const most = 4
const least = 0.5
const colours = ['#0072b2', '#e69f00', '#009e73', '#d55e00', '#cc79a7', '#56b4e9']

/** `logSyncs` is shown as `log syncs`. */
const splitCamelCase = (name: string): string =>
  name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)

const text = (x: number, y: number, content: string, more = ''): string =>
  `<text x="${x.toFixed(1)}" y="${y.toFixed(1)}" ${more}>${content}</text>`

/** Returns the position of a value between two others on a logarithmic scale, from 0 to 1. */
const logPosition = (value: number, from: number, to: number): number =>
  Math.log(value / from) / Math.log(to / from)

function drawPanel({ title, steps, lines }: Panel, left: number): string {
  const [first = 1] = steps
  const inner = {
    width: width - margin.left - margin.right,
    height: height - margin.top - margin.bottom,
  }
  const x = (step: number): number =>
    left + margin.left + logPosition(step, first, steps.at(-1) ?? first) * inner.width
  const y = (ratio: number): number =>
    margin.top +
    (1 - logPosition(Math.min(most, Math.max(least, ratio)), least, most)) * inner.height
  const grid = [0.5, 1, 2, 4].map((ratio) => {
    const at = y(ratio)
    const [from, to] = [left + margin.left, left + margin.left + inner.width]
    const line = `<path d="M${from} ${at.toFixed(1)}H${to}" stroke="#ccc"/>`
    return line + text(from - 4, at + 4, `× ${ratio}`, 'text-anchor="end"')
  })
  const marks = steps.map((step) =>
    text(
      x(step),
      height - 10,
      step.toLocaleString('en', { notation: 'compact' }),
      'text-anchor="middle"',
    ),
  )
  const drawn = lines.map(({ values }, i) => {
    const points = values.map((value, at) =>
      [x(steps[at] ?? first), y(value / (values[0] ?? 1))].map((n) => n.toFixed(1)).join(','),
    )
    const style = `fill="none" stroke="${colours[i]}" stroke-width="2"`
    return `<polyline points="${points.join(' ')}" ${style}/>`
  })
  const heading = text(left + margin.left, 18, title, 'font-weight="bold"')
  return [heading, ...grid, ...marks, ...drawn].join('\n')
}

export function drawPlot(panels: readonly Panel[]): string {
  const names = panels[0]?.lines.map(({ name }) => splitCamelCase(name)) ?? []
  const legend = names.map((name, i) =>
    text(margin.left + i * 90, height + 16, name, `fill="${colours[i]}" font-weight="bold"`),
  )
  const size = `width="${panels.length * width}" height="${height + 28}"`
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="sans-serif" font-size="11">`,
    '<rect width="100%" height="100%" fill="white"/>',
    ...panels.map((panel, i) => drawPanel(panel, i * width)),
    ...legend,
    '</svg>',
    '',
  ].join('\n')
}
