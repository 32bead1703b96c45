// If this breaks, a Go application loses a task of its transaction, or does one twice.
// Covers: clients/go/ sdk/outbox-rows.ts sdk/worker-dedupe.ts

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { debianPackages } from '../servers/debian-packages.ts'
import { goFor } from '../servers/go.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { checkOnce } from './once-cases.ts'

test("Go's outbox and dedupe", async (t) => {
  const go = await goFor(t)
  const driver = go && (await orSkip(t, debianPackages(['golang-github-lib-pq-dev'])))
  if (go === undefined || driver === undefined) return
  const scratch = mkdtempSync(join(tmpdir(), 'schedd-go-'))
  t.after(() => rmSync(scratch, { recursive: true }))
  const folder = join(import.meta.dirname, '../../clients/go/internal/pgtest')
  const sources = join(driver.root, 'usr/share/gocode/src/github.com/lib/pq')
  const [GOWORK, command] = [join(scratch, 'go.work'), join(scratch, 'once')]
  writeFileSync(GOWORK, `go 1.24\nuse ${folder}\nreplace github.com/lib/pq => ${sources}\n`)
  await go.run(`go build -o '${command}' ./once`, folder, { GOWORK })
  await checkOnce(t, { command, args: [], env: go.env })
})
