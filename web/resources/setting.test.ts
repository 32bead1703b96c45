// Tests the forms for resources. A failure means that a form sends different values than were
// typed, or that the schedctl command that it shows does less than the form.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  findChangedSettings,
  codecs,
  durationText,
  fromFile,
  buildMessage,
  buildSettingOptions,
} from './setting.ts'
import { type Setting, toFormValues } from './setting.ts'
import { syntaxes } from './syntaxes.ts'

const settings: readonly Setting[] = [
  { name: 'limit.rate', label: 'Rate', option: 'rate', codec: codecs.number },
  { name: 'limit.age', label: 'Age', option: 'age', codec: codecs.duration },
  { name: 'tls', label: 'TLS', option: 'tls', codec: codecs.flag },
  {
    name: 'basic.password',
    label: 'Password',
    option: 'secret-file',
    codec: fromFile('password.txt'),
    isFor: ({ kind }) => kind === 'basic',
  },
]
const before = toFormValues(settings, { limit: { rate: 5, age: '5400s' }, tls: true })

test('only what was changed and is in sight is sent', () => {
  const after = { ...before, 'limit.rate': ' 7 ', 'basic.password': 'left over' }
  assert.deepEqual(buildMessage(findChangedSettings(settings, before, after), after), {
    limit: { rate: '7' },
  })
})

test('a secret keeps its spaces, and stays out of the command', () => {
  const after = { ...before, kind: 'basic', 'basic.password': ' hush ' }
  const changed = findChangedSettings(settings, before, after)
  assert.deepEqual(buildMessage(changed, after), { basic: { password: ' hush ' } })
  assert.deepEqual(buildSettingOptions(changed, after), { 'secret-file': 'password.txt' })
})

test('an emptied field is unset by the command', () => {
  const optionsFor = (more: Readonly<Record<string, string>>) =>
    buildSettingOptions(findChangedSettings(settings, before, { ...before, ...more }), {
      ...before,
      ...more,
    })
  assert.deepEqual(optionsFor({ 'limit.rate': '', tls: '' }), { clear: 'rate', 'no-tls': true })
  assert.deepEqual(optionsFor({ 'limit.age': '' }), { clear: 'age' })
})

test('the command removes only those entries of a map that were there', () => {
  const map = [{ name: 'options', label: 'Options', option: 'option', ...syntaxes.longMap }]
  const optionsFor = (old: string, options: string) =>
    buildSettingOptions(map, { options }, { options: old })
  assert.deepEqual(optionsFor('', 'db=3'), { option: ['db=3'] })
  assert.deepEqual(optionsFor('db=3\ntls=1', 'db=4'), { option: ['db=4', 'tls-'] })
  assert.deepEqual(optionsFor('db=3', ''), { option: ['db-'] })
})

test('durations are shown exactly', () => {
  const shown = ['0s', '0.100s', '5400s', '90061.5s'].map(durationText)
  assert.deepEqual(shown, ['0s', '100ms', '1h30m', '1d1h1m1s500ms'])
})
