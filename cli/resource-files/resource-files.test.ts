// Tests reading hand-written resource files. A failure means that a file is silently misread, or
// that an error does not say which resource is wrong.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { listFields, rootMessages } from '#proto/fields'
import { UsageError } from '../process/failure.ts'
import { findRefusedDoubts, limitNames } from './doubts.ts'
import { formatResourceDocument } from './resource-documents.ts'
import { readResources } from './resource-files.ts'

const directory = mkdtempSync(join(tmpdir(), 'schedctl-files-'))
after(() => rmSync(directory, { recursive: true, force: true }))

const fileOf = (content: string | Uint8Array, name = 'a.yaml'): string => {
  const path = join(directory, name)
  writeFileSync(path, content)
  return path
}

const read = async (content: string | Uint8Array): Promise<object[]> =>
  (await readResources([fileOf(content)])).map(({ resource }) => resource)

/** Returns the error message for this content, without the folder's path. */
async function refused(content: string | Uint8Array): Promise<string> {
  try {
    await read(content)
  } catch (error) {
    assert.ok(error instanceof UsageError, String(error))
    return `${error.message} | ${error.why} | ${error.remedy}`.replaceAll(`${directory}/`, '')
  }
  return assert.fail('it was read')
}

const idsOf = (resources: readonly object[]): (string | undefined)[] =>
  resources.map((each) => (each as { queue?: { queueId: string } }).queue?.queueId)

test('documents are lists, have resources, or are one; empty ones are nothing', async () => {
  const one = 'queue:\n  queueId: a\n'
  const list = '- queue: {queueId: b}\n'
  const resources = 'resources:\n- queue: {queue_id: c}\n'
  const all = `---\n${one}---\n${list}---\n${resources}---\n# nothing\n---\n`
  assert.deepEqual(idsOf(await read(all)), ['a', 'b', 'c'])
  assert.deepEqual(idsOf(await read('{"resources":[{"queue":{"queueId":"a"}}]}')), ['a'])
  const files = [fileOf(one, 'one.yaml'), fileOf(list, 'list.yaml')]
  const found = await readResources(files)
  assert.deepEqual(idsOf(found.map(({ resource }) => resource)), ['a', 'b'])
  assert.match(await refused('resources: []\n'), /holds no resource/)
  assert.match(await refused(`${resources}queues: []\n`), /a\.yaml:3.*"queues" is next to/)
})

test('what is typed where a text is meant stays as it was typed', async () => {
  const typed = ['1.10', '0123', '1234567e8', '12345678901234567890', 'true', '0x1F', 'yes', '.inf']
  const labels = typed.map((text, at) => `        l${at}: ${text}\n`).join('')
  const text = `- queue:\n      queueId: 007\n      maxTasks: 12\n      labels:\n${labels}`
  const [queue] = (await read(text)) as [{ queue: { labels: object; queueId: string } }]
  assert.deepEqual(Object.values(queue.queue.labels), typed)
  assert.equal(queue.queue.queueId, '007')
  const payload = async (written: string): Promise<string> => {
    const [one] = (await read(`- schedule: {taskTemplate: {${written}}}\n`)) as [
      { schedule: { taskTemplate: { payload: Buffer } } },
    ]
    return one.schedule.taskTemplate.payload.toString()
  }
  assert.equal(await payload('payloadText: 1.10'), '1.10')
  assert.equal(await payload('payload_json: {"a": 1.50, b: true}'), '{"a":1.5,"b":true}')
  for (const exact of ['{"id":-12345678901234567891}', '9007199254740993']) {
    assert.equal(await payload(`payloadJson: ${exact}`), exact)
  }
  await assert.rejects(payload('payloadJson: 0xde0b295669a9fd93d5f28d9e'), { why: /in quotes/ })
})

test('a zero limit, or a lost zero or sign, is refused unless it is already stored', async () => {
  const text =
    '- schedule:\n    maxRuns: 0\n    labels: {maxRuns: 0}\n    taskTemplate:\n      priority: 0\n' +
    '      payloadJson: [01234, +4930123, "01", 0, 0.5, {maxRuns: 0}]\n' +
    '- queue: {rate_limit: {max_concurrent_dispatches: "0"}}\n' +
    '  keys: [{limit: {maxDispatchesPerSecond: 0.0}, key: a.b}, {key: a}]\n'
  const given = await readResources([fileOf(text)])
  const refusedLines = (action: string, ...paths: string[]): string => {
    const change = { action: `CHANGE_ACTION_${action}`, fields: paths.map((path) => ({ path })) }
    const doubts = given.flatMap((one) => findRefusedDoubts(one.doubts, change))
    return doubts.map(({ line }) => line).join()
  }
  assert.equal(refusedLines('CREATE'), '2,6,6,7,8')
  assert.equal(refusedLines('NONE'), '')
  assert.equal(refusedLines('UPDATE', 'labels', 'task_template.priority'), '')
  assert.equal(refusedLines('UPDATE', 'max_runs', 'rate_limit'), '2,7')
  assert.equal(refusedLines('UPDATE', 'task_template.payload', 'keys["a.b"]'), '6,6,8')
  assert.equal(refusedLines('UPDATE', 'keys["a"]'), '', 'another key has changed')
  const limits = rootMessages.flatMap(listFields).filter(({ isLimit }) => isLimit)
  assert.deepEqual(new Set(limits.map(({ path }) => path.split('.').at(-1))), new Set(limitNames))
})

test('an export of any size is read in pieces, and its errors keep their lines', async () => {
  // The dashes and brackets within the text must not be taken for the start or end of an item.
  const description = `a\n- b\n  - c\n"}],${'x'.repeat(40_000)}\n`
  const queues = Array.from({ length: 850 }, (_, at) => ({
    queue: { queueId: `q${at}`, description },
  }))
  for (const format of ['yaml', 'json', 'jsonl'] as const) {
    const text = formatResourceDocument(queues, format)
    const found = await readResources([fileOf(text.replaceAll('\n', '\r\n'))])
    assert.partialDeepStrictEqual(
      found.map(({ resource }) => resource),
      queues,
    )
    const line = text.slice(0, text.indexOf('q700')).split('\n').length
    assert.equal(found[700]?.locationOf('queue.queueId').split(':')[1], `${line} queue q700`)
  }
})

test('anchors, merges and byte-order marks are read as everywhere', async () => {
  const text =
    'x-limits: &limits {maxTasks: 5, labels: {v: 1.0}}\nresources:\n' +
    '- queue: {<<: *limits, queueId: a}\n- queue: {<<: *limits, queueId: b, maxTasks: 6}\n'
  const queues = (await read(`\uFEFF${text}`)) as { queue: { maxTasks: string; labels: object } }[]
  assert.deepEqual(
    queues.map(({ queue }) => [queue.maxTasks, { ...queue.labels }]),
    [
      ['5', { v: '1.0' }],
      ['6', { v: '1.0' }],
    ],
  )
  assert.deepEqual(await read(text.replaceAll('\n', '\r')), queues)
  const utf16 = Buffer.from(`\uFEFF${text}`, 'utf16le')
  assert.deepEqual(await read(utf16), queues)
  const many = Array.from({ length: 300 }, (_, i) => `- queue: {<<: *l, queueId: q${i}}\n`).join('')
  assert.equal((await read(`x-l: &l {maxTasks: 5}\nresources:\n${many}`)).length, 300)
})

test('what is wrong is named by file, line, kind and id, all of it at once', async () => {
  const text =
    'resources:\n- queue:\n    queueId: mail\n    maxTaks: 1\n- schedule:\n    scheduleId: s\n' +
    '    description: high\n    taskTemplate:\n      priority: high\n'
  const told = await refused(text)
  assert.match(told, /^a\.yaml:\d+ queue mail.*maxTaks/)
  assert.match(told, /a\.yaml:\d+ schedule s.*high/)
  assert.match(await refused(Buffer.from('a: Zürich\n', 'latin1')), /not UTF-8.*iconv/)
  assert.match(await refused('resources: [\n'), /a\.yaml:2 cannot be applied/)
  assert.match(await refused('```yaml\nresources: []\n'), /leave out the lines with ```/)
  assert.match(await refused('// ours\n{"resources": []}'), /comments begin with "#"/)
  assert.match(await refused('- queue:\n    queueId:\u00A0a\n    b: c\n'), /no-break space/)
  assert.match(await refused('just a text'), /must be a list or have "resources"/)
})

test('an unquoted cron expression gets a hint', async () => {
  for (const cron of ['* * * * *', '*/5 * * * *', '@hourly']) {
    for (const line of [`cron:\n    - ${cron}\n`, `cron: [${cron}]\n`]) {
      const told = await refused(`- schedule:\n   spec:\n    ${line}`)
      assert.ok(told.includes(`put the value in quotes: "${cron}"`), told)
      assert.match(told, /^a\.yaml:[34] /)
    }
  }
})

test('aliases that expand without end are refused at their line', async () => {
  const doubling = (twice: (alias: string) => string): string =>
    Array.from({ length: 40 }, (_, at) => `x-${at + 1}: &a${at + 1} ${twice(`*a${at}`)}\n`).join('')
  for (const twice of [(a: string) => `[${a}, ${a}]`, (a: string) => `{<<: [${a}, ${a}]}`]) {
    const text = `x-0: &a0 {a: b}\n${doubling(twice)}resources: [queue: {labels: *a40}]`
    assert.match(await refused(text), /^a\.yaml:2\d .*aliases expand too far/)
  }
  const cycle = 'x-a: &a\n  b: c\n  <<: *a\nresources: [queue: {labels: *a}]'
  assert.match(await refused(cycle), /^a\.yaml:3 .*would contain itself/)
  const again = 'x-a: &a 1\nx-b: &a 2\nresources: [queue: {queueId: *a}, queue: {queueId: &a 3}]'
  assert.deepEqual(idsOf(await read(again)), ['2', '3'])
})

test('a file that is too deep or too large is refused with the limit', async () => {
  const deep = `${'['.repeat(5_000)}${']'.repeat(5_000)}`
  for (const q of ['', '"']) {
    const text = `[{${q}schedule${q}: {"taskTemplate": {"payloadJson":\n ${deep}}}}]`
    const expected = /^a\.yaml:2 .*schedule\.taskTemplate\.payloadJson is nested more than 256/
    assert.match(await refused(text), expected)
  }
  assert.match(await refused('#'.repeat(8 * 2 ** 20 + 1)), /larger than 8 MiB: split it/)
})

test('JSON is read as YAML would read it, with its lines', async () => {
  const queue = String.raw`{"queueId": 7, "maxTasks": 1e1, "labels": {"a\"}": 1.10, "b": true}}`
  const json = `{"x-a": [null, [], {}, -0.5], "resources": [\n{"queue": ${queue}}\n]}`
  assert.deepEqual(await read(json), await read(`# YAML\n${json}`))
  assert.match(await refused(json.replace('maxTasks', 'maxTaks')), /^a\.yaml:2 queue 7: maxTaks/)
  for (const text of [json, `# YAML\n${json}`]) {
    assert.match(await refused(text.replace('maxTasks', 'queueId')), /"queueId" is there twice/)
  }
})

test('a number that JSON lacks does not become a text or null', async () => {
  const fileWith = (value: string): string =>
    `[{"schedule": {"taskTemplate": {"payloadJson": {"a": ${value}}}}}]`
  for (const value of ['NaN', '-Infinity', '.nan', '1e999']) {
    assert.ok((await refused(fileWith(value))).includes(`JSON has no ${value}`), value)
  }
  assert.equal((await read(fileWith('"NaN"'))).length, 1)
})
