// Tests that schedctl follows the files with its key and certificates. A failure means that
// `worker exec` or `outbox relay` stops working after a rotation.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readClientSecurity } from './client-security.ts'
import { resolveSettings } from './settings.ts'

test('the client gets the paths of the TLS files, and the last key that the key file had', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'schedctl-security-'))
  process.env['SCHEDCTL_CONFIG'] = join(folder.path, 'config.yaml')
  delete process.env['SCHEDCTL_API_KEY']
  const write = (name: string, text = 'first'): string => {
    writeFileSync(join(folder.path, name), text)
    return join(folder.path, name)
  }
  const flags = {
    authority: write('ca.pem'),
    certificate: write('app.pem'),
    certificateKey: write('app.key'),
    apiKeyFile: write('api.key'),
  }
  const settings = await resolveSettings({ optsWithGlobals: () => ({ headers: true, ...flags }) })
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const { tls, apiKey } = readClientSecurity(settings)
  const { authority: authorityFile, certificate: certificateFile, certificateKey: keyFile } = flags
  assert.deepEqual(tls, { authorityFile, certificateFile, keyFile })
  const readLater = (): string => {
    nowMs += 1_000
    return (apiKey as () => string)()
  }
  rmSync(flags.apiKeyFile)
  assert.equal(readLater(), 'first')
  write('api.key', '')
  assert.equal(readLater(), 'first')
  write('api.key', 'second\n')
  assert.equal(readLater(), 'second')
})
