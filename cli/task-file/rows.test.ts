// Tests reading the rows of a file of tasks. A failure means that a file of tasks that was saved in
// an ordinary way is misread, or a refusal names the wrong line.

import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { InvalidTextError } from '#proto/text'
import { Columns } from './columns.ts'
import { parseRowDefaults, buildRowTask } from './row-task.ts'
import { readRows } from './rows.ts'

async function read(file: string | Buffer, chunkBytes = 65_536): Promise<string[]> {
  const bytes = Buffer.from(file)
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, at) =>
    bytes.subarray(at * chunkBytes, (at + 1) * chunkBytes),
  )
  const seen: string[] = []
  try {
    for await (const rows of readRows(Readable.from(chunks), () => {})) {
      for (const row of rows) {
        const text = 'fault' in row ? row.fault : JSON.stringify(Object.fromEntries(row.cells))
        seen.push(`${row.line} ${text}`)
      }
    }
  } catch (error) {
    seen.push(`stop ${(error as Error).message}`)
  }
  return seen
}

test('CSV gives the same rows however it was saved, and wherever its chunks end', async () => {
  const clean = 'id,note,name\n007,,Zoë\n2,"a ""b"", c",x\n'
  const semicolons = 'id;note;name\r\n007;;Zoë\r\n2;"a ""b"", c";x'
  const tabs = '\uFEFFid\tnote\tname\r\n007\t\tZoë\r\n2\t"a ""b"", c"\tx\r\n'
  const files = [
    clean,
    `\uFEFF${clean}`,
    clean.replaceAll('\n', '\r'),
    clean.replaceAll('\n', ',,\n') + ',,,,\n \n',
    '"id" , note, name\n 007 , , Zoë\n2, "a ""b"", c" ,x\n',
    semicolons,
    Buffer.from(tabs, 'utf16le'),
    Buffer.from(tabs, 'utf16le').swap16(),
  ]
  const rows = [
    '{"id":"007","note":"","name":"Zoë"}',
    '{"id":"2","note":"a \\"b\\", c","name":"x"}',
  ]
  for (const chunkBytes of [1, 65_536]) {
    for (const file of files) {
      assert.deepEqual(await read(file, chunkBytes), [`2 ${rows[0]}`, `3 ${rows[1]}`])
    }
    assert.deepEqual(await read('sep=;\r\na,b;c\r\n1,5;2', chunkBytes), ['3 {"a,b":"1,5","c":"2"}'])
  }
})

test('a faulty row of CSV has its own line, and hides no other row', async () => {
  const lines = ['', 'a,b', '1,"x\r\ny"', '', '2', '3,4,5', '6,5" disk', '7,café']
  const seen = await read(Buffer.from([...lines, '8,ok', '9,"open', '10,"z"'].join('\r\n')))
  const expected = [
    /^3 {"a":"1","b":"x\\r\\ny"}/,
    /^6 it has 1 values for 2/,
    /^7 it has 3 values for 2/,
    /^8 {"a":"6","b":"5\\" disk"}/,
    /^9 {"a":"7","b":"café"}/,
    /^10 {"a":"8"/,
    /^stop line 11: a quote is not closed/,
  ]
  assert.equal(seen.length, expected.length, seen.join('\n'))
  for (const [at, pattern] of expected.entries()) assert.match(seen[at] ?? '', pattern)
})

test('JSON Lines keep the digits of their numbers', async () => {
  const exact = '{"id":9007199254740993,"sum":[1.10]}'
  const seen = await read(`\uFEFF${exact}\r\n\r\n{id: 1}\r\n[]\r\n{}`, 1)
  assert.deepEqual(
    seen.map((row) => row.replace(/(not JSON|an object).*/, '$1')),
    [`1 ${exact}`, '3 it is not JSON', '4 it is not an object', '5 {}'],
  )
})

test('JSON Lines may have comments, and the first column of CSV may be "#"', async () => {
  for (const chunkBytes of [1, 65_536]) {
    const commented = '# Renewals, January\n\n// {"a":0}\n{"a":1}\n# end'
    assert.deepEqual(await read(commented, chunkBytes), ['4 {"a":1}'])
    assert.deepEqual(await read('#,a\n1,{b}\n', chunkBytes), ['2 {"#":"1","a":"{b}"}'])
  }
})

test('other formats and endless rows are refused by name', async () => {
  assert.deepEqual(await read('[\n {"id": 1}\n]'), ['stop the file is not JSON Lines'])
  assert.deepEqual(await read('PK\u0003\u0004…'), ['stop the file is not text'])
  assert.match(
    (await read(`{"a":"${'x'.repeat(2_100_000)}`, 1 << 20)).join(),
    /^stop line 1: .* more/,
  )
})

test('TASKFILE-1: only a row that replaces has another request id in each run', async () => {
  const idOf = async (options: Record<string, string>) => {
    const base = await parseRowDefaults({ url: 'https://example.com/', ...options })
    return (await buildRowTask([['id', 'a']], new Columns({}, [], () => {}), base)).requestId
  }
  const isStable = async (options = {}) => (await idOf(options)) === (await idOf(options))
  assert.equal(await isStable(), true)
  assert.equal(await isStable({ ifExists: 'replace' }), false)
  assert.equal(await isStable({ ifExists: 'replace', requestId: 'r' }), true)
})

test('invalid bytes stop a file, and no row with changed text is yielded', async () => {
  const stop = `stop ${new InvalidTextError().message}`
  const join = (valid: string, latin1: string): Buffer =>
    Buffer.concat([Buffer.from(valid), Buffer.from(latin1, 'latin1')])
  const valid = ['2 {"a":"M\uFFFDn"}', '3 {"a":"😀"}']
  const csv = join('a\nM\uFFFDn\n😀\n', 'Bad K\xf6sen\nlast\n')
  for (const chunkBytes of [1, 2]) assert.deepEqual(await read(csv, chunkBytes), [...valid, stop])
  assert.deepEqual(await read(csv), [stop], 'a small file is refused whole')
  assert.deepEqual(await read(join('{}\n', '{"a":"\xf6"}\n{}'), 1), ['1 {}', stop])
  assert.deepEqual(await read(join('a\n', 'caf\xe9')), [stop], 'also as the last byte')
  assert.deepEqual(await read(Buffer.from('\uFEFFa\n😀', 'utf16le').subarray(0, -2)), [stop])
})

async function convert(
  row: Record<string, unknown>,
  options: object = {},
  isCommaSeparated = false,
) {
  const base = await parseRowDefaults({ worker: 'a', ...options })
  base.notation.isCommaSeparated = isCommaSeparated
  const columns = new Columns({ otherColumns: 'payload', ...options }, [], () => {})
  const built = await buildRowTask(Object.entries(row), columns, base)
  return { ...built, payload: String(built.task.payload) }
}

test('TASKFILE-1: saving a row again in a spreadsheet keeps its request id', async () => {
  const idOf = async (row: Record<string, string>) =>
    (await convert(row, { payloadColumns: 'total:number' })).requestId
  const row = { at: '2035-01-31 09:00Z', 'label.a': '1', 'label.b': '2', total: '19.90', n: '7' }
  const saved = { n: '7', total: '19,9', 'label.b': '2', 'label.a': '1', at: '31.1.35 9:00 Z' }
  assert.equal(await idOf(saved), await idOf(row))
  for (const other of [{ total: '199.0' }, { total: '19.09' }, { n: '7.0' }, { 'label.a': '2' }]) {
    assert.notEqual(await idOf({ ...row, ...other }), await idOf(row))
  }
})

test('TASKFILE-1: the request id of a row never changes', async () => {
  const row = { total: '10', customer: '7', at: '2035-01-31 09:00Z' }
  assert.equal((await convert(row)).requestId, 'row-b8449c61cd56af6a19121bfd0abdc44b')
  assert.equal(
    (await convert({ ...row, 'dedupe-key': 'k' })).requestId,
    'row-cdf0067cd1080288c6b8af05b0367e81',
  )
})

test('TASKFILE-3: a value with two meanings names the option that decides', async () => {
  const total = (text: string, more = {}) =>
    convert({ total: text }, { payloadColumns: 'total:number', ...more })
  assert.equal((await total('19,90')).payload, '{"total":19.90}')
  await assert.rejects(total('1,250'), { remedy: /--decimal/ })
  assert.equal((await total('1.250', { decimal: 'comma' })).payload, '{"total":1250}')
  await assert.rejects(total('19.90', { decimal: 'comma' }), /not a number/)
  await assert.rejects(total('1.250'), { message: /1.250 or 1250/, remedy: /--decimal/ })
  const inCommas = await convert({ total: '1.250' }, { payloadColumns: 'total:number' }, true)
  assert.equal(inCommas.payload, '{"total":1.250}')
  const { task } = await convert({ 'backoff-multiplier': '1,5' })
  assert.equal(task.retryPolicy?.backoffMultiplier, 1.5)

  const row = { When: '', at: '01/02/2035 9:00Z' }
  await assert.rejects(convert(row), { message: /^at: .* may be/, remedy: /--date-order/ })
  const { scheduleTime } = (await convert(row, { dateOrder: 'mdy' })).task
  assert.equal(scheduleTime?.seconds, Date.UTC(2035, 0, 2, 9) / 1_000)
})

test('columns that differ only in a sign are different columns', async () => {
  const row = { Discount: '10', 'Discount %': '5', 'Net $': '1', 'Net €': '2' }
  for (const payloadColumns of ['Discount,Discount %', 'Discount']) {
    assert.equal((await convert(row, { payloadColumns })).payload, JSON.stringify(row))
  }
  const loose = await convert(row, { payloadColumns: 'net €,net $', otherColumns: 'ignore' })
  assert.equal(loose.payload, '{"net $":"1","net €":"2"}')
  await assert.rejects(convert(row, { payloadColumns: 'net' }), /"Net \$" and "Net €"/)
})

test('an id that a spreadsheet has shortened is refused where it is read as text', async () => {
  for (const name of ['customer', 'id', 'label.customer', 'ordering-key', 'data']) {
    await assert.rejects(convert({ [name]: '1.23457E+17' }), /1.23457E\+17 looks like a long id/)
  }
  await assert.rejects(convert({ id: JSON.rawJSON('1.2345678901234568e+17') }), /long id/)
  const asNumber = await convert({ mass: '1.23457E+17' }, { payloadColumns: 'mass:number' })
  assert.equal(asNumber.payload, '{"mass":1.23457E+17}')
  await convert({ customer: '1.23457E+17' }, { otherColumns: 'ignore' })
  assert.equal((await convert({ n: '123456789012345678' })).payload, '{"n":"123456789012345678"}')
})

test('a future time in an unused column does not run at once', async () => {
  const today = new Date().toISOString().slice(0, 10)
  const future = [
    { due_date: '2069-01-31' },
    { sendAt: '01/02/2069' },
    { timestamp: JSON.rawJSON('4000000000') },
    { day: today, time: '23:59:59.999' },
  ]
  for (const row of future) {
    for (const otherColumns of ['payload', 'ignore']) {
      const options = { otherColumns, timeZone: 'Etc/GMT+12' }
      await assert.rejects(convert(row, options), { remedy: /"at".*--at now/ })
      await convert(row, { ...options, at: 'now' })
    }
    await convert(row, { payloadColumns: Object.keys(row).join() })
  }
  await convert({ created_at: '2020-01-31 09:00', cooking_time: '5m', expires: '2069-01-31' })
})

test('a column changes the target, but not its kind', async () => {
  const url = 'https://example.com/a'
  await assert.rejects(convert({ url }), /"url" and --worker are two targets/)
  await assert.rejects(convert({ handler: 'b' }, { worker: undefined, url }), /two targets/)
  assert.deepEqual((await convert({ url: '', worker: 'b' })).task.target, {
    worker: { handler: 'b' },
  })
  assert.equal((await convert({ url }, { payloadColumns: 'url' })).payload, `{"url":"${url}"}`)
})

test('an unnamed column is like any unknown one, and a title is no header', async () => {
  const payloadsOf = async (text: string, options: object = {}): Promise<string[]> => {
    const base = await parseRowDefaults({ worker: 'a' })
    const columns = new Columns({ otherColumns: 'payload', ...options }, [], () => {})
    const payloads: string[] = []
    for await (const rows of readRows(Readable.from([Buffer.from(text)]), () => {})) {
      for (const row of rows) {
        assert.ok('cells' in row)
        payloads.push(String((await buildRowTask(row.cells, columns, base)).task.payload))
      }
    }
    return payloads
  }
  assert.deepEqual(await payloadsOf(',n\n0,a\n'), ['{"unnamed column 1":"0","n":"a"}'])
  assert.deepEqual(await payloadsOf('n,m,\na,b,\nc,d,e\n'), [
    '{"n":"a","m":"b"}',
    '{"n":"c","m":"d","unnamed column 3":"e"}',
  ])
  const strict = { otherColumns: undefined, payloadColumns: 'n' }
  assert.deepEqual(await payloadsOf('n,\na,\n', strict), ['{"n":"a"}'])
  await assert.rejects(payloadsOf(',n\n0,a\n', strict), /unnamed column 1 has values/)
  for (const title of ['Renewals,,', 'Data,,', ',Renewals,', 'Renewals,2027,', 'A,,\nB,,']) {
    await assert.rejects(payloadsOf(`${title}\nn,at,m\na,2069-01-31T09:00Z,b\n`), /a title/)
  }
  await assert.rejects(payloadsOf('Renewals,\nn,m\na,b\n'), /a title/)
})

test('a date and a time in two columns are one due time, and are never dropped in silence', async () => {
  const row = { Time: '9:30 PM', 'Due Date': '31.01.2035' }
  const options = { atColumns: 'due_date,time' }
  const zoned = { ...row, Time: '21:30Z' }
  const joined = await convert(zoned, options)
  const whole = await convert({ at: '2035-01-31T21:30Z' })
  assert.deepEqual(joined.task, whole.task)
  const kept = await convert(zoned, { ...options, payloadColumns: 'Time' })
  assert.deepEqual(
    [kept.task.scheduleTime, kept.payload],
    [whole.task.scheduleTime, '{"Time":"21:30Z"}'],
  )
  await assert.rejects(convert({ ...row, Time: ' ' }, options), /Time: is empty/)
  await assert.rejects(convert({ Time: '9:30' }, options), /no column "due_date"/)
  await assert.rejects(convert({ ...row, at: 'now' }, options), /the same field/)
  await assert.rejects(convert(row, { otherColumns: undefined }), { remedy: /--at-columns/ })
})
