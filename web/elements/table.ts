// The dashboard's tables. Long tables render only the rows near the viewport. On narrow screens,
// styles/table.css displays rows as cards.

import { type ComponentChildren, h, isValidElement } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Selection } from './selection.ts'
import { recordTrail } from './trail.ts'

export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** Aligns the column to the right. */
  readonly isNumber?: boolean
  /** Lets the column's text wrap when space is short. */
  readonly isLong?: boolean
  /**
   * Marks the column of buttons at the end of a row. Its title is visible only to screen readers.
   */
  readonly isActions?: boolean
}

interface TableOptions<Row> {
  readonly keyOf: (row: Row) => unknown
  /** The content to show if there are no rows. */
  readonly none: ComponentChildren
  /** Adds a checkbox to each row. */
  readonly selection?: Selection | undefined
}

interface TableProps<Row> extends TableOptions<Row> {
  readonly rows: readonly Row[]
  readonly columns: readonly Column<Row>[]
}

/**
 * Tables of up to this many rows are rendered in full, so that the browser's find function works.
 */
const wholeRowsMax = 200
/** Longer tables add and remove their rows in blocks of this size. */
const blockRowCount = 25
/** A block is rendered while it is within this distance of the viewport. */
const nearMargin = '1200px 0px'
const unwrappedCharsMax = 24

export function table<Row>(
  rows: readonly Row[],
  options: TableOptions<Row>,
  columns: readonly Column<Row>[],
): ComponentChildren {
  if (rows.length === 0) return h('div', { class: 'none' }, options.none)
  const props = { ...options, rows, columns }
  const size = columns.length > 5 ? 'wide' : columns.length > 3 ? 'middling' : 'slim'
  const content =
    rows.length > wholeRowsMax
      ? h(LongTable<Row>, props)
      : h('table', null, renderHead(props), h('tbody', null, renderRows(props, 0, rows.length)))
  const onClick = (event: MouseEvent): void =>
    openRow(event, () => rows.map((row) => String(options.keyOf(row))))
  return h('div', { class: `scroll ${size}`, onClick }, content)
}

/** The CSS selector for a row's main link, which is in its first column. */
export const rowLink = 'td.first > a, td.first > .described > a'

/**
 * Follows a row's main link when the row is clicked, unless the user clicked a control or selected
 * text.
 */
function openRow(event: MouseEvent, keys: () => readonly string[]): void {
  if (!(event.target instanceof Element)) return
  const link = event.target.closest('tr')?.querySelector<HTMLAnchorElement>(rowLink)
  if (!link) return
  const control = event.target.closest('a, button, td details, td form, dialog, .tick, .buttons')
  const isPlain = !event.ctrlKey && !event.metaKey && getSelection()?.isCollapsed !== false
  if (control === link) recordTrail(link.hash, keys())
  else if (control === null && isPlain) link.click()
}

/** Users choose names, so a column that is usually short may have to wrap. */
function isLongName(content: ComponentChildren): boolean {
  const isName = typeof content === 'string' || isValidElement(content)
  return isName && extractText(content).length > unwrappedCharsMax
}

function extractText(content: ComponentChildren): string {
  if (Array.isArray(content)) return content.map(extractText).join('')
  if (isValidElement(content)) return extractText(content.props.children)
  return typeof content === 'string' ? content : ''
}

function buildColumnClass<Row>({ isNumber, isLong, isActions }: Column<Row>): string {
  return [isNumber && 'number', isLong && 'long', isActions && 'buttons'].filter(Boolean).join(' ')
}

function renderHead<Row>({ rows, columns, keyOf, selection }: TableProps<Row>): ComponentChildren {
  const titles = columns.map((column) => {
    const { title, isActions = false } = column
    const unseen = h('span', { class: 'unseen' }, title || (isActions ? 'Actions' : 'Details'))
    return h(
      'th',
      { scope: 'col', class: buildColumnClass(column) },
      isActions || !title ? unseen : title,
    )
  })
  const all =
    selection &&
    h('input', {
      type: 'checkbox',
      'aria-label': 'Select all rows',
      checked: selection.keys.length === rows.length,
      indeterminate: selection.keys.length > 0 && selection.keys.length < rows.length,
      onChange: ({ currentTarget }) =>
        selection.set(
          rows.map((row) => String(keyOf(row))),
          currentTarget.checked,
        ),
    })
  return h('thead', null, h('tr', null, all && h('td', { class: 'tick' }, all), titles))
}

function renderRows<Row>(props: TableProps<Row>, from: number, until: number): ComponentChildren {
  const { rows, columns, keyOf, selection } = props
  return rows.slice(from, until).map((row, i) => {
    const key = String(keyOf(row))
    const cells = columns.map((column, at) => {
      const content = column.cell(row)
      const isLong = column.isLong === true || isLongName(content)
      const look = `${buildColumnClass({ ...column, isLong })} ${at === 0 ? 'first' : ''}`
      return h('td', { class: look, 'data-title': column.title }, content)
    })
    const tick =
      selection &&
      h('input', {
        type: 'checkbox',
        'aria-label': `Select ${key}`,
        checked: selection.has(key),
        onChange: ({ currentTarget }) => selection.set([key], currentTarget.checked),
      })
    // Row 1 is the head.
    const place = rows.length > wholeRowsMax ? { 'aria-rowindex': from + i + 2 } : {}
    return h('tr', { key, ...place }, tick && h('td', { class: 'tick' }, tick), cells)
  })
}

function LongTable<Row>(props: TableProps<Row>): ComponentChildren {
  const { rows } = props
  const element = useRef<HTMLTableElement>(null)
  useLayoutEffect(() => {
    const { current } = element
    if (current === null) return
    const fit = (): void => fitToDrawnRows(current)
    fit()
    addEventListener('resize', fit)
    return () => removeEventListener('resize', fit)
  }, [])
  const blocks = Array.from({ length: Math.ceil(rows.length / blockRowCount) }, (_, i) => {
    const from = i * blockRowCount
    const until = Math.min(rows.length, from + blockRowCount)
    const draw = (): ComponentChildren => renderRows(props, from, until)
    return h(Block, { key: i, isFirst: i === 0, rowCount: until - from, draw })
  })
  return h('table', { ref: element, 'aria-rowcount': rows.length + 1 }, renderHead(props), blocks)
}

/**
 * Measures the rendered rows. It locks the column widths, which would otherwise jump as blocks come
 * and go, and records the average row height for the placeholders.
 */
function fitToDrawnRows(element: HTMLTableElement): void {
  const heads = [...(element.tHead?.rows[0]?.cells ?? [])]
  element.classList.remove('fixed')
  for (const head of heads) head.style.width = ''
  const widths = heads.map((head) => (100 * head.offsetWidth) / element.offsetWidth)
  for (const [i, head] of heads.entries()) head.style.width = `${widths[i]}%`
  element.classList.add('fixed')
  const rowPx = (element.tBodies[0]?.offsetHeight ?? 0) / blockRowCount
  element.style.setProperty('--row-height', `${rowPx}px`)
}

/**
 * Renders a block of rows while it is near the viewport, and otherwise a placeholder of the same
 * height.
 */
function Block(props: {
  /**
   * The first block is always rendered, because it is used to estimate the height of the others.
   */
  readonly isFirst: boolean
  readonly rowCount: number
  readonly draw: () => ComponentChildren
}): ComponentChildren {
  const { isFirst, rowCount, draw } = props
  const element = useRef<HTMLTableSectionElement>(null)
  const [gap, setGap] = useState(isFirst ? '' : `calc(${rowCount} * var(--row-height))`)
  useEffect(() => {
    const { current } = element
    if (current === null || isFirst) return
    const observer = new IntersectionObserver(
      (entries) => {
        const isNeeded = entries.at(-1)?.isIntersecting === true || current.matches(':focus-within')
        const height = `${current.offsetHeight}px`
        setGap((before) => (isNeeded ? '' : before || height))
      },
      { rootMargin: nearMargin },
    )
    observer.observe(current)
    return () => observer.disconnect()
  }, [isFirst])
  const filler = { class: 'gap', 'aria-hidden': true, style: { height: gap } }
  return h('tbody', { ref: element }, gap === '' ? draw() : h('tr', filler))
}
