// Checks that the dashboard shows an equivalent schedctl command for every change that it can make,
// and that schedctl accepts these commands.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import type { Page } from 'playwright-core'
import { createProgram } from '../../../cli/whole-program.ts'

/** Creates schedctl's real parser, with every action replaced by a no-op. */
function createNoOpParser(): Command {
  const program = createProgram()
  const disarm = (command: Command): void => {
    command.exitOverride().configureOutput({ writeErr: () => {} })
    if (command.commands.length === 0) command.action(() => {})
    for (const one of command.commands) disarm(one)
  }
  disarm(program)
  return program
}

/** A shell splits each command into words, and schedctl's parser has to accept them. */
export async function assertParsed(commands: readonly string[]): Promise<void> {
  const input = [String.raw`schedctl() { printf '%s\0' "$@"; printf '\1'; }`, ...commands].join(
    '\n',
  )
  const calls = execFileSync('bash', ['--norc'], { input, encoding: 'utf8' }).split('\u0001')
  assert.equal(calls.length - 1, commands.length)
  for (const [at, call] of calls.slice(0, -1).entries()) {
    const words = call.split('\0').slice(0, -1)
    await assert.doesNotReject(
      async () => createNoOpParser().parseAsync(words, { from: 'user' }),
      commands[at],
    )
  }
}

/** A script for the browser. It finds the editable fields of the open form and defines helpers. */
const fieldTools = `
  const form = document.querySelector('dialog form')
  const fields = [...form.querySelectorAll('input, textarea, select')].filter(
    (one) => one.name !== '' && !one.readOnly && !one.disabled && one.type !== 'file',
  )
  const isRequired = (field) => field.getAttribute('aria-required') === 'true'
  const drawn = () => new Promise((done) => setTimeout(done))
  const set = (field, value) => {
    field.value = value
    field.dispatchEvent(new Event('input', { bubbles: true }))
    return drawn()
  }`

/**
 * Changes the fields of the open form one at a time. Returns a map from each field's label to the
 * command that the form showed.
 */
export function commandsByField(page: Page): Promise<Record<string, string>> {
  return page.evaluate(`(async () => { ${fieldTools}
    const command = () => form.querySelector('.command code')?.textContent ?? ''
    const samples = ['7', 'a=b', 'mon', '2031-01-31 15:00']
    const found = {}
    for (const { name } of fields) {
      // Look the field up again, because hiding and showing it creates a new element.
      const field = form.elements.namedItem(name)
      const [label, before] = [field.labels[0].textContent, field.value]
      if (field.type === 'checkbox') {
        field.click()
        await drawn()
        found[label] = command()
        field.click()
        await drawn()
        continue
      }
      // Skip the kind of target, because changing it affects several fields.
      if (field.name === 'kind' || label === 'Target') continue
      const others = field.options
        ? [...field.options].map(({ value }) => value).filter((value) => value !== before)
        : before === '' || isRequired(field) ? samples : ['']
      for (const value of others) {
        await set(field, value)
        if ((found[label] = command()) !== '') break
      }
      await set(field, before)
    }
    return found
  })()`)
}

/** Clears every optional text field of the open form, except those whose labels are in `kept`. */
export function clearFields(page: Page, kept: readonly string[]): Promise<void> {
  return page.evaluate(`(async () => { ${fieldTools}
    for (const field of fields.filter(({ type }) => type === 'text' || type === 'textarea')) {
      // Clearing a key field removes the fields that depend on it.
      if (!field.isConnected) continue
      const label = field.labels[0].textContent
      const isKept = isRequired(field) || ${JSON.stringify(kept)}.includes(label)
      if (!isKept && field.value !== '') await set(field, '')
    }
  })()`)
}

const web = join(import.meta.dirname, '../../../web')
/** These files send POST requests that change nothing, or whose callers show the command. */
const readers = ['api/api.ts', 'api/second-pause.ts', 'pages/schedules/next-times.ts']

/**
 * Asserts that every source file that changes something also shows a command. The types `Form` and
 * `Action` already require one, so this catches calls that use neither.
 */
export function assertCallersHaveCommands(): void {
  const names = globSync('**/*.ts', { cwd: web }).filter((name) => !name.endsWith('.test.ts'))
  const sources = names.map((name) => ({ name, text: readFileSync(join(web, name), 'utf8') }))
  const callers = sources.filter(({ text }) =>
    /(?<![.\w])(?:post|patch|remove|invoke|sendPause)[<(]/.test(text),
  )
  assert.ok(callers.length > 20, `${callers.length} files make changes`)
  const silent = callers.filter(({ text }) => !/\bcommand(?:Line\(|:|\(|,| \})/.test(text))
  assert.deepEqual(
    silent.map(({ name }) => name).filter((name) => !readers.includes(name)),
    [],
  )
  const program = createProgram()
  for (const { name, text } of sources) {
    for (const [, words = ''] of text.matchAll(
      /(?:schedctl\(|buildCommandWithPayload\([^,]*, )'([a-z][a-z -]*?)(?: --.*?)?'/g,
    )) {
      const found = words
        .split(' ')
        .reduce<Command | undefined>(
          (group, word) =>
            group?.commands.find((one) => [one.name(), ...one.aliases()].includes(word)),
          program,
        )
      assert.ok(found?.commands.length === 0, `${name} shows "schedctl ${words}"`)
    }
  }
}
