// Serializes the whole state of one replica, optionally with its nodes renamed. The model checker
// treats two states as equal if their strings are equal.
//   EXPLORE-2. A field is omitted only if it cannot affect future behaviour and is listed by name.
//   EXPLORE-3. Serializing with a renaming gives the same string as serializing the renamed
//       replica. Node ids are replaced everywhere, and lists that are ordered by node are sorted
//       again.

/** `renaming[id]` is the new id of a node. `renaming[0]` is always 0, which means no node. */
export type Renaming = readonly number[]

const sameNames: Renaming = [0, 1, 2, 3, 4, 5, 6, 7]

// These fields are omitted. The explorer resets the timers after each step, so their random values
// do not matter. The host never rereads the parts of an output that it has processed. The state
// hash follows from the applied entries. Each name starts with the field's class or interface.
const leftOut: ReadonlySet<string> = new Set([
  'Raft.config',
  'Raft.private_prng',
  'Raft.electionTimeout',
  'Raft.ticks',
  'Replica.private_config',
  'Leadership.config',
  'Machine.stateHash',
  'RaftOutput.sendNow',
  'RaftOutput.committed',
  'RaftOutput.readStates',
  'RaftOutput.readsDropped',
  'RaftOutput.snapshotsNeeded',
  'RaftOutput.leadership',
])

function kindOf(value: object): string {
  const { name } = value.constructor
  if (name !== 'Object') return name
  if ('sendAfterPersist' in value) return 'RaftOutput'
  if ('stateHash' in value) return 'Machine'
  if ('vote' in value) return 'HardState'
  return ''
}

const nodeFields = new Set(
  'self id vote leader from to node durableVote transferTarget target peer'.split(' '),
)
const nodeLists = new Set('voters votersOutgoing learners learnersNext'.split(' '))
const unorderedLists = new Set('sendAfterPersist peers'.split(' '))

interface Window {
  readonly private_lastIndexes: Float64Array
  readonly private_bytes: Float64Array
  readonly private_oldest: number
  readonly private_count: number
}

const nothing: ReadonlySet<string> = new Set()
let moreLeftOut = nothing

export function serializeState(
  value: object,
  renaming: Renaming = sameNames,
  without: ReadonlySet<string> = nothing,
): string {
  moreLeftOut = without
  return serializeObject(value, renaming)
}

/** Returns the renaming that applies `inner` and then `outer`. */
export function compose(outer: Renaming, inner: Renaming): Renaming {
  return inner.map((id) => outer[id] as number)
}

/** Returns all renamings of the nodes, starting with the identity. */
export function permutations(nodes: readonly number[]): readonly Renaming[] {
  const found: number[][] = []
  const extend = (chosen: readonly number[]): void => {
    if (chosen.length === nodes.length) found.push([0, ...chosen])
    for (const node of nodes) if (!chosen.includes(node)) extend([...chosen, node])
  }
  extend([])
  return found
}

function serializeObject(value: object, renaming: Renaming): string {
  if ('private_lastIndexes' in value) return serializeInflights(value as Window)
  const kind = kindOf(value)
  let text = '{'
  for (const [name, field] of Object.entries(value)) {
    if (kind !== '' && isLeftOut(`${kind}.${name}`)) continue
    if (typeof field === 'function') continue
    text += `${name}:${serializeField(name, field, renaming)};`
  }
  return `${text}}`
}

function isLeftOut(name: string): boolean {
  return leftOut.has(name) || moreLeftOut.has(name)
}

function serializeField(name: string, field: unknown, renaming: Renaming): string {
  if (typeof field === 'number' && nodeFields.has(name)) return String(renaming[field])
  if (!Array.isArray(field)) return serializeValue(field, renaming)
  if (nodeLists.has(name)) {
    return String(
      (field as readonly number[]).map((id) => renaming[id] ?? -1).sort((a, b) => a - b),
    )
  }
  const items = field.map((item: unknown) => serializeValue(item, renaming))
  if (unorderedLists.has(name)) items.sort()
  return `[${items.join(',')}]`
}

function serializeValue(value: unknown, renaming: Renaming): string {
  switch (typeof value) {
    case 'number':
    case 'boolean':
    case 'undefined':
    case 'string':
      return String(value)
    default:
      break
  }
  if (value === null) return 'null'
  if (value instanceof Map) return serializeMap(value as ReadonlyMap<number, unknown>, renaming)
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1')
  if (Array.isArray(value)) return serializeField('', value, renaming)
  return serializeObject(value as object, renaming)
}

/** All maps in the core are keyed by node id. */
function serializeMap(value: ReadonlyMap<number, unknown>, renaming: Renaming): string {
  const items = [...value].map(
    ([node, item]) => `${renaming[node]}=${serializeValue(item, renaming)}`,
  )
  return `<${items.sort().join(',')}>`
}

/** Serializes only the used slots of the ring buffer, because free slots contain stale values. */
function serializeInflights(window: Window): string {
  const { private_lastIndexes: indexes, private_bytes: bytes } = window
  let text = '('
  for (let i = 0; i < window.private_count; i++) {
    const slot = (window.private_oldest + i) % indexes.length
    text += `${indexes[slot]}/${bytes[slot]},`
  }
  return `${text})`
}
