// Splits a large list of resources into pieces that are parsed one by one. The YAML parser needs
// about a hundred times the size of its input, so it could not read the export of a large cluster.

export interface Piece {
  /** A YAML or JSON list. */
  readonly text: string
  /** The line of the file at which the piece begins. */
  readonly firstLine: number
}

/** Locating an error parses its piece again, so pieces are small. */
const pieceChars = 64 << 10

/**
 * Splits a text that is one list, by itself or under `resources`, as `export` writes it. Returns
 * undefined for any other text. The lines of the text must end with "\n".
 */
export function splitList(text: string): Piece[] | undefined {
  const json = /^\s*(\{\s*"resources"\s*:\s*)?\[/.exec(text)
  const cuts = json ? cutJson(text, json[0].length, json[1] !== undefined) : cutYaml(text)
  let firstLine = 1
  return cuts?.slice(1).map((until, at) => {
    const from = cuts[at] ?? 0
    firstLine += text.slice(cuts[at - 1] ?? 0, from).split('\n').length - 1
    // In JSON, a comma or the closing bracket precedes each cut.
    return { text: json ? `[${text.slice(from, until - 1)}]` : text.slice(from, until), firstLine }
  })
}

/** Returns the offsets of the list's start, of each further piece, and of its end. */
function cutJson(text: string, from: number, isWrapped: boolean): number[] | undefined {
  const cuts = [from]
  const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},]/g
  tokens.lastIndex = from
  let depth = 0
  for (const { 0: token, index } of text.matchAll(tokens)) {
    if (token === '[' || token === '{') depth += 1
    else if (token === ']' || token === '}') depth -= 1
    if (depth < 0) {
      const isEnd = token + text.slice(index + 1).trim() === (isWrapped ? ']}' : ']')
      return isEnd ? [...cuts, index + 1] : undefined
    }
    if (token === ',' && depth === 0 && index - (cuts.at(-1) ?? 0) > pieceChars)
      cuts.push(index + 1)
  }
  return undefined
}

/**
 * Everything within an item is indented further than its dash, even a text of several lines. So a
 * dash at that indentation always begins an item, and anything else there ends the list.
 */
function cutYaml(text: string): number[] | undefined {
  const first = /^( *)-\s/m.exec(text)
  if (first === null) return undefined
  const heading = text.slice(0, first.index).replaceAll(/(^|\s)#.*/gm, '')
  if (!/^\s*(---\s+)?(resources:\s*)?$/.test(heading)) return undefined
  const [, indent = ''] = first
  const cuts = [first.index]
  const outerLines = new RegExp(`\\n {0,${indent.length}}[^\\s#]\\s?`, 'g')
  outerLines.lastIndex = first.index
  for (const { index } of text.matchAll(outerLines)) {
    const start = text.slice(index + 1, index + indent.length + 3)
    if (start !== `${indent}- ` && start !== `${indent}-\n`) return undefined
    if (index - (cuts.at(-1) ?? 0) > pieceChars) cuts.push(index + 1)
  }
  return [...cuts, text.length]
}
