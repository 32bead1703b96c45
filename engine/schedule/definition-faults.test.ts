// Tests the checks for ambiguous or impossible definitions. A failure means that an expression
// copied from another scheduler runs on different days, or that a valid schedule is rejected.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CronError } from './cron-syntax.ts'
import { parseCron } from './cron.ts'
import { validateNewDefinition } from './definition-faults.ts'

const of = (more: object): Parameters<typeof validateNewDefinition>[0] => {
  return { cron: [], excludeCron: [], rrules: [], ...more }
}

test('weekdays that Quartz numbers otherwise are refused, with the names to write', () => {
  const refused: readonly [string, string, string][] = [
    ['0 0 9 ? * 2-6', 'MON-FRI', 'TUE-SAT'],
    ['0 15 10 ? * 6L 2027', 'FRIL', 'SATL'],
    ['0 15 10 ? * 6#3', 'FRI#3', 'SAT#3'],
    ['0 0 9 * * 2,4 2027', 'MON,WED', 'TUE,THU'],
    ['0 9 ? * 2-6/2', 'MON-FRI/2', 'TUE-SAT/2'],
  ]
  for (const [text, there, here] of refused) {
    const [fault, ...more] = validateNewDefinition(of({ cron: [text] }))
    assert.deepEqual([fault?.field, more], ['cron[0]', []], text)
    assert.ok(fault?.description.endsWith(`write "${there}" or "${here}"`), fault?.description)
    // Both interpretations can be written unambiguously with the weekdays' names.
    const names = (days: string): string => text.replace(/[\d#L,/-]+(?= 2027$|$)/, days)
    assert.notDeepEqual(parseCron(names(there)), parseCron(text), text)
    assert.deepEqual(parseCron(names(here)), parseCron(text), text)
  }
  const clear = ['0 9 * * 2-6', '0 0 9 * * 2-6', '0 0 9 ? * MON-FRI', '0 0 9 ? * 0-4', '0 9 1 * ?']
  assert.deepEqual(validateNewDefinition(of({ cron: clear, excludeCron: clear })), [])
  assert.equal(
    validateNewDefinition(of({ excludeCron: ['* * ? * 2'] }))[0]?.field,
    'exclude_cron[0]',
  )
})

test('a rule ends on a day that exists', () => {
  const faults = validateNewDefinition(of({ rrules: ['FREQ=DAILY;UNTIL=20270230', 'FREQ=DAILY'] }))
  assert.deepEqual(faults, [
    {
      field: 'rrules[0]',
      description: 'UNTIL: 2027-02-30 does not exist; the last day of that month is 20270228',
    },
  ])
  for (const until of ['20280229', '20270228T120000Z', '20271231']) {
    assert.deepEqual(
      validateNewDefinition(of({ rrules: [`FREQ=DAILY;UNTIL=${until}`] })),
      [],
      until,
    )
  }
})

test('what is there already is not asked again', () => {
  const known = of({ cron: ['0 0 9 ? * 2-6'], rrules: ['FREQ=DAILY;UNTIL=20270230'] })
  assert.deepEqual(validateNewDefinition(known, known), [])
  const faults = validateNewDefinition({ ...known, cron: [...known.cron, '0 0 8 ? * 2-6'] }, known)
  assert.deepEqual(
    faults.map(({ field }) => field),
    ['cron[1]'],
  )
})

test('expressions of EventBridge and systemd are named, and translated', () => {
  const known: readonly [string, RegExp][] = [
    ['0 8 * * ? *', /Amazon EventBridge, with the year last; write "0 8 \* \* \*"$/],
    ['cron(0 8 ? * 2-6 *)', /write "0 8 \* \* MON-FRI"$/],
    ['cron(0 8 1 1 ? 2027)', /write "0 0 8 1 1 \* 2027"$/],
    ['0 18 ? * 6#3 *', /write "0 18 \* \* FRI#3"$/],
    ['rate(5 minutes)', /EventBridge; put the duration, 5m, in the field intervals/],
    ['cron(0 8 * * *)', /has "cron\(\)" around it; write "0 8 \* \* \*"$/],
    ['Mon..Fri *-*-* 09:00', /a calendar event of systemd; write cron/],
  ]
  for (const [text, message] of known) {
    assert.throws(
      () => parseCron(text),
      (error) => error instanceof CronError && message.test(error.message),
      text,
    )
    const translation = /write "([^"]+)"$/.exec(message.source.replaceAll('\\', ''))?.[1]
    if (translation !== undefined) parseCron(translation)
  }
})
