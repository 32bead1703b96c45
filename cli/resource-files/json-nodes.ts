// Reads JSON into the nodes of the YAML library, whose own parser needs many times the memory.

import { type Node, Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml'

/** Undefined if the text is not a JSON object or list. Nodes keep their offset and their source. */
export function jsonNodeOf(text: string): Node | undefined {
  if (!/^\s*[[{]/.test(text) || !isJson(text)) return undefined
  const top = new YAMLSeq<Node>()
  const open: (YAMLSeq<Node> | YAMLMap<Node, Node>)[] = [top]
  for (const { 0: token, index } of text.matchAll(tokens)) {
    if (token === '}' || token === ']') {
      open.pop()
      continue
    }
    const node = nodeOf(token)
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

function nodeOf(token: string): Scalar | YAMLSeq<Node> | YAMLMap<Node, Node> {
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
