// If this breaks, a private word can come back unnoticed, or an ordinary one is refused.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkVocabulary } from './vocabulary-rules.ts'

const findings = (text: string, path = 'engine/delivery/a.ts') => checkVocabulary({ path, text })

test('a private word is refused in every spelling, with the term to use', () => {
  for (const text of ['class HostGates {}', '// The gate opens.', "log('HOST_GATE')"]) {
    assert.match(findings(text)[0]?.message ?? '', /say circuit breaker/, text)
  }
  assert.equal(findings('\nconst rollCallFile = 1')[0]?.line, 2)
  assert.equal(findings('', 'engine/work-desk.ts').length, 1)
})

test('ordinary words and released names pass', () => {
  const texts = [
    'new Gateway()',
    'shutDown()',
    'the data directory',
    "'heedPause' // released name",
  ]
  for (const text of texts) assert.deepEqual(findings(text), [], text)
})
