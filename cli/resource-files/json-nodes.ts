// Parses JSON into the syntax tree of the YAML library. The library's own parser could read JSON
// too, but needs many times more memory.

import { type Node, Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml'

/**
 * Parses a JSON object or list, and returns undefined for any other text. Each node records its
 * offset, and each scalar its source text.
 */
export function parseJsonNodes(text: string): Node | undefined {
  if (!/^\s*[[{]/.test(text) || !isJson(text)) return undefined
  const top = new YAMLSeq<Node>()
  const open: (YAMLSeq<Node> | YAMLMap<Node, Node>)[] = [top]
  for (const { 0: token, index } of text.matchAll(tokens)) {
    if (token === '}' || token === ']') {
      open.pop()
      continue
    }
    const node = createNode(token)
    node.range = [index, index, index]
    addTo(open.at(-1) ?? top, node)
    if (!(node instanceof Scalar)) open.push(node)
  }
  return top.items[0]
}

const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[\w.+-]+/g

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

function createNode(token: string): Scalar | YAMLSeq<Node> | YAMLMap<Node, Node> {
  if (token === '{') return new YAMLMap<Node, Node>()
  if (token === '[') return new YAMLSeq<Node>()
  const scalar = new Scalar<unknown>(JSON.parse(token))
  scalar.source = typeof scalar.value === 'string' ? scalar.value : token
  return scalar
}

function addTo(parent: YAMLSeq<Node> | YAMLMap<Node, Node>, node: Node): void {
  if (parent instanceof YAMLSeq) {
    parent.items.push(node)
    return
  }
  const last = parent.items.at(-1)
  if (last?.value === null) last.value = node
  else parent.items.push(new Pair(node))
}
