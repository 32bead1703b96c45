// Writes docs/internals/storage-layout-fields.md from the layouts in engine/shard/codec.

import { commandLayouts } from '#engine/shard/codec/command-codec'
import { dueExtra } from '#engine/shard/codec/due-codec'
import {
  type Field,
  groupFieldsByPosition,
  type RecordShape,
  type Shape,
} from '#engine/shard/codec/layout'
import { outcomeList } from '#engine/shard/codec/outcome-codec'
import { forms, packedParts } from '#engine/shard/codec/packed-entry'
import type { Declared } from '#engine/shard/codec/packed-layout'
import { packedTask } from '#engine/shard/codec/packed-task'
import { meta, reservationRecord, schedule } from '#engine/shard/codec/record-codec'
import { rareParts, task } from '#engine/shard/codec/task-layout'
import { code, type GeneratedPage, type Row, table, writePage } from './generated-page.ts'

export const layoutsPage: GeneratedPage = {
  path: 'internals/storage-layout-fields.md',
  generator: 'list-layouts.ts',
  render,
}

const records = { task, schedule, reservationRecord, meta, dueExtra, rareParts, outcomeList }

function render(): string {
  const parts = new Parts()
  for (const [name, { shape }] of Object.entries(records)) parts.assignName(shape, name)
  const commands = Object.entries(commandLayouts).map(([name, { code: number, since, shape }]) => {
    return [number, name + formatLevel(since), parts.formatFields(shape as RecordShape, name)]
  })
  const arrays = parts.rows()
  const entryParts = Object.entries(packedParts).flatMap(([name, { packing }]) =>
    packedRows(`${forms[name as keyof typeof forms]}: ${name}`, packing),
  )
  const head = Object.entries(packedTask.headOffsets).map(([path, at]) => [at, code(path)])
  return `
# Stored fields

The fields of [log entries and state records](storage-layout.md) in their stored order. The types in
\`engine/machine/command.ts\`, \`records.ts\`, \`schedule-records.ts\` and \`outcome-records.ts\` say what each one means.

| notation | meaning |
|---|---|
| \`name: kind\` | one of the arrays or codes below, a list \`[…]\` or a \`flag\` (0, 1) |
| \`name?\` | if absent, left off the end of the array; elsewhere nil, or the value after "or" |
| level 10 | exists since that feature level; below it, a command with it is refused |
| level 10, dropped | below that level, the command is proposed without it |

## Commands

${table(['code', 'command', 'fields'], commands)}

## Arrays

${table(['array', 'fields'], arrays)}

## Codes

${table(['code', 'values'], [...parts.codes])}

## Parts of a packed entry

A bit of \`flags\` says that its field is true, or is present. A list follows its length.

${table(['form', 'fields'], entryParts)}

## A packed task

${table(['offset', 'field of the head'], head)}

After the head, which has the lengths of the two lists:

${table(['part', 'fields'], packedRows('task', packedTask.packing))}
`
}

const formatLevel = (since: number, more = ''): string =>
  since === 0 ? '' : ` (level ${since}${more})`

/**
 * Collects the nested records (stored as arrays) and the enums (stored as codes) that fields refer
 * to. A record is named after the first field that refers to it.
 */
class Parts {
  readonly codes = new Map<string, string>()
  readonly #names = new Map<RecordShape, string>()

  /**
   * Returns a table row for each record. Formatting one can add more, which the loop also visits.
   */
  rows(): Row[] {
    const rows: Row[] = []
    for (const [shape, name] of this.#names) rows.push([code(name), this.formatFields(shape, name)])
    return rows
  }

  assignName(shape: RecordShape, wanted: string, owner = ''): string {
    const taken = [...this.#names.values()]
    const free = [wanted, `${owner}.${wanted}`].find((name) => !taken.includes(name))
    if (!this.#names.has(shape)) this.#names.set(shape, free ?? `${owner}.${wanted}s`)
    return this.#names.get(shape) ?? wanted
  }

  formatFields({ fields, note }: RecordShape, owner: string): string {
    const one = (name: string): string => this.#formatField(fields[name] as Field, name, owner)
    const stored = groupFieldsByPosition(fields).filter(([name]) => name !== 'type')
    const texts = stored.map((names) => names.map(one).join(' + '))
    return texts.join(', ') + (note === undefined ? '' : `; ${note}`)
  }

  #formatField({ shape, optional }: Field, name: string, owner: string): string {
    const kind = optional?.bit ? `bit ${optional.bit}` : this.#formatKind(shape, name, owner)
    const none = optional?.none === undefined ? '' : ` or ${JSON.stringify(optional.none)}`
    const level = formatLevel(optional?.since ?? 0, optional?.isDroppable ? ', dropped' : '')
    return code(`${name}${optional ? '?' : ''}${kind && `: ${kind}`}${none}`) + level
  }

  #formatKind(shape: Shape, name: string, owner: string): string {
    switch (shape.type) {
      case 'plain':
      case 'constant':
        return ''
      case 'flag':
        return 'flag'
      case 'oneOf':
        this.codes.set(code(shape.what), shape.names.map((one, at) => `${at} ${one}`).join(', '))
        return shape.what
      case 'list':
        return `[${this.#formatKind(shape.item.shape, name.replace(/s$/, ''), owner) || '…'}]`
      case 'orNone':
        return `${this.#formatKind(shape.item.shape, name, owner) || 'number'} or ${shape.none}`
      case 'union':
        return Object.entries(shape.byType)
          .map(([type, member]) => this.#formatKind(member.shape, `${type} ${name}`, owner))
          .join(' or ')
      case 'record':
        return this.assignName(shape, name, owner)
    }
  }
}

/**
 * Returns the table row for a packed binary layout, followed by rows for the items of its lists.
 */
function packedRows(name: string, { flags, body }: Declared): Row[] {
  const bits = flags.map((path, at) => `${1 << at} ${code(path)}`)
  const items: Row[] = []
  const fields = Object.entries(body).map(([path, form]) => {
    if (typeof form === 'string') return code(`${path}: ${form.replace(/.+Text$/, 'text')}`)
    const item = path.replace(/s$/, '')
    items.push(...packedRows(code(item), form.packing))
    return code(`${path}: [${item}]`)
  })
  if (bits.length > 0) fields.unshift(`\`flags: byte\` (${bits.join(', ')})`)
  return [[name, fields.join(', ')], ...items]
}

if (import.meta.main) writePage(layoutsPage)
