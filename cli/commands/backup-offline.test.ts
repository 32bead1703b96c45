// Tests how the commands that read backups themselves find the location. A failure means that an
// operator who has left out --config is not told so.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { UsageError } from '../process/failure.ts'
import { openSource } from './backup-offline.ts'

test('a bucket needs --config, unless the environment names its server', async () => {
  const options = { location: 's3://backups/schedd' }
  delete process.env['AWS_ENDPOINT_URL_S3']
  delete process.env['AWS_ENDPOINT_URL']
  await assert.rejects(openSource(options), UsageError)
  process.env['AWS_ENDPOINT_URL'] = 'http://127.0.0.1:1'
  assert.equal((await openSource(options)).source.location, options.location)
})
