// Checks that every schedctl command and option in the manual exists. This covers the commands that
// are not run as examples: those in sentences, tables and skipped blocks.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Command } from 'commander'
import { createProgram } from '../../../cli/whole-program.ts'
import { manualPages, root } from './page.ts'

const program = createProgram()

function findCommandLines(page: string): string[] {
  const joined = page.replaceAll('\\\n', ' ').replaceAll(/"[^"\n]*"|'[^'\n]*'/g, 'TEXT')
  return joined.match(/(?<=^ *|`|\$\()schedctl [^`|#;&>)\n]+(?=[`|#;&>)]|$)/gm) ?? []
}

function checkCommandLine(line: string): string | undefined {
  const words = line.trim().split(/\s+/).slice(1)
  let command: Command = program
  for (const word of words) {
    if (command.commands.length === 0 || !/^[a-z]/.test(word)) break
    const next = command.commands.find((one) => [one.name(), ...one.aliases()].includes(word))
    if (next === undefined) return `no command "${word}"`
    command = next
  }
  const known = [...program.options, ...command.options].flatMap(({ long, short }) => [long, short])
  const options = words.flatMap((word) => /^--?[A-Za-z][\w-]*/.exec(word) ?? [])
  const unknown = options.find((option) => option !== '--help' && !known.includes(option))
  return unknown === undefined ? undefined : `no option ${unknown}`
}

const checkPage = (page: string): string[] =>
  findCommandLines(page).flatMap((line) => {
    const problem = checkCommandLine(line)
    return problem === undefined ? [] : [`${line}: ${problem}`]
  })

test('every command and option that the manual names exists', () => {
  // The reference of schedctl is generated from the program, and list-commands.test.ts checks it.
  const pages = manualPages().filter((page) => page !== 'docs/reference/schedctl.md')
  const problems = pages.flatMap((page) =>
    checkPage(readFileSync(join(root, page), 'utf8')).map((problem) => `${page}: ${problem}`),
  )
  assert.deepEqual(problems, [])
})

test('wrong commands and options are noticed', () => {
  const page =
    'Run `schedctl inspect` or `schedctl task get a -o json`.\nschedctl task list \\\n --late'
  assert.deepEqual(checkPage(page), [
    'schedctl inspect: no command "inspect"',
    'schedctl task list   --late: no option --late',
  ])
})
