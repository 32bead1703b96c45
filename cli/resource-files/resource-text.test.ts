// Checks that resources are unchanged after being written to a file and read back. Otherwise,
// applying an export would create different resources.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import * as fc from '#fast-check'
import { apiCodec, apiLimits, internalRoot, type MessageInputs } from '#proto'
import { messageArbitrary } from '#proto/random-messages'
import { readResources } from './resource-files.ts'
import { formatResources } from './resource-text.ts'

type Resource = MessageInputs['Resource']

const directory = mkdtempSync(join(tmpdir(), 'schedctl-text-'))
after(() => rmSync(directory, { recursive: true, force: true }))
const file = join(directory, 'all.yaml')

const codec = apiCodec('Resource')
/** Fills in every default value. */
const whole = (resource: Resource) => codec.decode(codec.encode(resource))

async function readAgain(resources: readonly Resource[], format: 'yaml' | 'json') {
  writeFileSync(file, await formatResources(resources, format))
  return (await readResources([file])).map(({ resource }) => resource)
}

test('any resource is the same once it was written and read', async () => {
  const random = messageArbitrary(internalRoot().lookupType('sched.v1.Resource'))
  const kinds = ['queue', 'schedule', 'calendar', 'connection', 'namespace']
  const resource = random.filter((each) => kinds.some((kind) => kind in each)).map(whole)
  const property = fc.property(
    fc.array(resource, { minLength: 1, maxLength: 3 }),
    fc.constantFrom('yaml' as const, 'json' as const),
    async (resources, format) => {
      assert.deepEqual(await readAgain(resources, format), resources)
    },
  )
  await fc.assert(property, { numRuns: 150 })
})

test('resources are formatted while later ones are being fetched', async () => {
  const count = 1_000
  const formatted = new Set<number>()
  let backlogMax = 0
  async function* fetchAll(): AsyncGenerator<Resource> {
    for (let at = 0; at < count; at += 1) {
      backlogMax = Math.max(backlogMax, at - formatted.size)
      yield {
        get queue() {
          formatted.add(at)
          return { queueId: `q${at}` }
        },
      }
    }
  }
  const text = await formatResources(fetchAll(), 'yaml')
  assert.equal(text.match(/queueId/g)?.length, count)
  // A whole page is fetched ahead, but formatting does not wait for the last one.
  assert.ok(backlogMax >= apiLimits.pageSizeDefault && backlogMax < count / 2, `${backlogMax}`)
})

test('payloads are readable where text or JSON is exactly the same bytes', async () => {
  const payloads: readonly (readonly [string | Buffer, RegExp])[] = [
    ['{"a":[1,null,"2"]}', /payloadJson:\n\s+a:/],
    ['{"a": 1}', /payloadText: '{"a": 1}'/],
    ['{"a":12345678901234567890}', /payloadText/],
    ['{"__proto__":1,"2":0,"1":0}', /payloadText/],
    ['0123', /payloadText: "0123"/],
    ['two\r\nlines\n\n', /payloadText/],
    ['\uFEFFmarked', /payload/],
    [Buffer.of(0xff, 0), /payload: /],
  ]
  for (const [payload, expected] of payloads) {
    const taskTemplate = { payload: Buffer.from(payload), contentType: 'application/x-own' }
    const resources = [whole({ schedule: { scheduleId: 's', taskTemplate } })]
    assert.match(await formatResources(resources, 'yaml'), expected)
    for (const format of ['yaml', 'json'] as const) {
      assert.deepEqual(await readAgain(resources, format), resources, String(payload))
    }
  }
  // Without a content type, this payload's base64 looks like a plain word, which `apply` rejects.
  const taskTemplate = { payload: Buffer.from('abcd', 'base64') }
  const untyped = [whole({ schedule: { scheduleId: 's', taskTemplate } })]
  assert.deepEqual(await readAgain(untyped, 'yaml'), untyped)
})
