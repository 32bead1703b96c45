// Finds the node of each alias in a YAML document, in one pass. It also measures the document as if
// its aliases were written out, since a few lines can expand to more than fits in memory.

import { type Alias, isAlias, isMap, isScalar, isSeq, type Node } from 'yaml'

/** The nesting limit is far below the depth at which a recursive reader overflows its stack. */
const depthMax = 256
/** The maximum number of values to which the aliases of one file may expand. */
const aliasedValuesMax = 5_000_000
/** A long string counts as one additional value per this many characters. */
const charsPerValue = 64
/** The number of keys that an error shows, which is enough to reach a schedule's payload. */
const pathShownMax = 4

interface Extent {
  readonly valueCount: number
  readonly depth: number
}

/** A node with an anchor. Its extent is undefined while its children are still being measured. */
interface Anchor {
  readonly node: Node
  extent: Extent | undefined
}

/** Resolves the aliases of one file, and enforces the limits across all its documents. */
export class Aliases {
  private readonly refuse: (at: Node, why: string) => never
  private readonly targets = new Map<Alias, Node>()
  private readonly anchors = new Map<string, Anchor>()
  /** The keys that lead to the current node; undefined for an item of a list. */
  private readonly path: (string | undefined)[] = []
  private valuesLeft = aliasedValuesMax

  constructor(refuse: (at: Node, why: string) => never) {
    this.refuse = refuse
  }

  /** Refuses a document that is too deep, expands too far, or contains itself. */
  addDocument(root: Node | null): void {
    this.anchors.clear()
    this.measure(root)
  }

  /** Returns the node that an alias refers to, or undefined if no such anchor precedes it. */
  targetOf(alias: Alias): Node | undefined {
    return this.targets.get(alias)
  }

  private measure(node: unknown): Extent {
    if (isAlias(node)) return this.measureAlias(node)
    if (!isScalar(node) && !isMap(node) && !isSeq(node)) return { valueCount: 1, depth: 0 }
    this.checkDepth(node, 0)
    const anchor: Anchor = { node, extent: undefined }
    if (node.anchor !== undefined) this.anchors.set(node.anchor, anchor)
    let valueCount = 1 + (isScalar(node) ? (node.source?.length ?? 0) / charsPerValue : 0)
    let depth = 0
    const add = (part: unknown, key?: string): void => {
      this.path.push(key)
      const extent = this.measure(part)
      this.path.pop()
      valueCount += extent.valueCount
      depth = Math.max(depth, extent.depth + 1)
    }
    if (isSeq(node)) for (const item of node.items) add(item)
    for (const { key, value } of isMap(node) ? node.items : []) {
      add(key)
      add(value, isScalar(key) ? key.source : undefined)
    }
    anchor.extent = { valueCount, depth }
    return anchor.extent
  }

  private measureAlias(alias: Alias): Extent {
    const anchor = this.anchors.get(alias.source)
    if (anchor === undefined) return { valueCount: 1, depth: 0 }
    const { node, extent } = anchor
    if (extent === undefined) {
      this.refuse(alias, `*${alias.source} is inside &${alias.source}, which would contain itself`)
    }
    this.checkDepth(alias, extent.depth)
    this.valuesLeft -= extent.valueCount
    if (this.valuesLeft < 0) {
      const limit = aliasedValuesMax.toLocaleString('en-US')
      this.refuse(alias, `its aliases expand too far: to more than ${limit} values`)
    }
    this.targets.set(alias, node)
    return extent
  }

  private checkDepth(node: Node, depthBelow: number): void {
    if (this.path.length + depthBelow <= depthMax) return
    const keys = this.path.filter((key) => key !== undefined).slice(0, pathShownMax)
    this.refuse(node, `${keys.join('.') || 'it'} is nested more than ${depthMax} levels deep`)
  }
}
