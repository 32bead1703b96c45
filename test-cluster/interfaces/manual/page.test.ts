// Tests the parser for the manual's code blocks. A failure means that an example can be skipped
// without an explicit marker.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { manualPages, findMissingLine, parsePage, root } from './page.ts'

const block = (language: string, code: string): string => `\`\`\`${language}\n${code}\n\`\`\`\n`

test('every block of the manual is run, only shown, or marked with a reason', () => {
  const problems = manualPages().flatMap((page) =>
    parsePage(readFileSync(join(root, page), 'utf8')).problems.map((one) => `${page}:${one}`),
  )
  assert.deepEqual(problems, [])
})

test('markers apply to the next block only', () => {
  const page = [
    '<!-- not run: needs systemd -->\n',
    block('sh', 'a'),
    '<!-- before: b -->\n<!-- exit code: 3 -->\n',
    block('sh', 'c'),
    block('sh', 'd').replaceAll(/^(?=.)/gm, '   '),
  ]
  assert.deepEqual(parsePage(page.join('')).steps, [
    { type: 'sh', line: 7, code: 'b\nc', exitCode: 3, isBackground: false },
    { type: 'sh', line: 10, code: 'd', exitCode: 0, isBackground: false },
  ])
})

test('an example in several languages shares its output, unless prose divides it', () => {
  const rest = `${block('python', 'b')}${block('go', 'c')}<!-- output -->\n${block('text', 'd')}`
  const listCode = (between: string): string[] =>
    parsePage(block('js', 'a') + between + rest).steps.map(({ code }) => code)
  assert.deepEqual(listCode(''), ['a', 'd', 'b', 'd'])
  assert.deepEqual(listCode('Text\n'), ['a', 'b', 'd'])
})

test('what would hide an example is a problem', () => {
  const pages = [
    block('', 'a'),
    block('shel', 'a'),
    'Text\n\n    schedctl task list\n',
    `<!-- not run -->\n${block('sh', 'a')}`,
    `<!-- output -->\nText\n${block('text', 'a')}`,
    '<!-- needs: a pony -->',
  ]
  for (const page of pages) assert.equal(parsePage(page).problems.length, 1, page)
})

test('expected output is matched by whole lines, in order', () => {
  const output = 'id:   a (1)\nstate: PENDING\n'
  assert.equal(findMissingLine('id: … (1)\nstate: PENDING', output), undefined)
  assert.equal(findMissingLine('state: PENDING\nid: …', output), 'id: …')
  assert.equal(findMissingLine('state: PEND', output), 'state: PEND')
})

test('any text can be parsed, and any output matches itself', async () => {
  const piece = fc.constantFrom(
    '```',
    'sh',
    '\n',
    '  ',
    '<!--',
    '-->',
    'run: ',
    '(',
    '\\',
    '[',
    'é',
  )
  const text = fc.array(piece, { maxLength: 40 }).map((pieces) => pieces.join(''))
  const property = fc.property(text, (page) => {
    parsePage(page)
    assert.equal(findMissingLine(page, page), undefined)
  })
  await fc.assert(property, { numRuns: 500 })
})
