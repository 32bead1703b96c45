// Parses the elements and text of an XML file, which is all that Quartz's files use. Attributes and
// namespaces are dropped. DTDs are not read, so an entity cannot load a file or a URL.

import { refuse } from './draft.ts'

export interface XmlElement {
  readonly name: string
  readonly children: XmlElement[]
  text: string
}

const tokens = [
  /<!--.*?-->|<\?.*?\?>|<!DOCTYPE[^>[]*>/,
  /<!\[CDATA\[(?<data>.*?)\]\]>/,
  /<\/(?<close>[\w:.-]+)\s*>/,
  /<(?<open>[\w:.-]+)(?:\s+[\w:.-]+\s*=\s*(?:"[^"]*"|'[^']*'))*\s*(?<empty>\/)?>/,
  /(?<text>[^<]+)/,
]
const token = new RegExp(tokens.map(({ source }) => source).join('|'), 'gsy')

const entities = new Map(Object.entries({ lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" }))

export function readXml(source: string): XmlElement {
  const document: XmlElement = { name: '', children: [], text: '' }
  const parents: XmlElement[] = []
  let element = document
  let at = 0
  const wrong = (why: string): never =>
    refuse(`line ${source.slice(0, at).split('\n').length}: ${why}`, 'correct the XML')
  const local = (name: string): string => name.slice(name.indexOf(':') + 1)
  for (const { 0: whole, groups = {} } of source.matchAll(token)) {
    const { data, close, open, empty, text } = groups
    element.text += data ?? decodeEntities(text ?? '', wrong)
    if (open !== undefined) {
      const child = { name: local(open), children: [], text: '' }
      element.children.push(child)
      if (empty === undefined) {
        parents.push(element)
        element = child
      }
    } else if (close !== undefined) {
      if (local(close) !== element.name) wrong(`</${close}> closes <${element.name}>`)
      element = parents.pop() ?? wrong(`</${close}> closes nothing`)
    }
    at += whole.length
  }
  if (at < source.length) wrong('this is not a tag that can be read')
  if (element !== document) wrong(`<${element.name}> is not closed`)
  const [root, second] = document.children
  return root !== undefined && second === undefined ? root : wrong('it needs one root element')
}

function decodeEntities(text: string, wrong: (why: string) => never): string {
  return text.replaceAll(/&(#x[\da-f]+|#\d+|\w+);/gi, (whole, name: string) => {
    const code = name.startsWith('#') ? Number(`0${name.slice(1)}`) : Infinity
    if (code <= 0x10ffff) return String.fromCodePoint(code)
    return entities.get(name) ?? wrong(`${whole} is not a known entity`)
  })
}
