// Deliberate bugs for the TypeScript SDK, which show that the conformance suite can fail. When this
// file is preloaded into the driver with `--import`, it patches the SDK's source with the bugs of
// the driver whose number is in WRONG_CLIENT.

import assert from 'node:assert/strict'
import { registerHooks } from 'node:module'

interface Fault {
  readonly file: string
  readonly right: string
  readonly wrong: string
  /** The beginning of the name of the case that has to detect the bug. */
  readonly foundBy: string
  /** Bugs share a driver process only if none of them affects the case of another. */
  readonly driver: number
}

export const faults: Readonly<Record<string, Fault>> = {
  'retries under a new request id': {
    file: 'sdk/calls/calls.ts',
    right: 'connection.unary(method, named,',
    wrong: 'connection.unary(method, { ...named, requestId: randomUUID() },',
    foundBy: 'lost answer: other writes keep their request id',
    driver: 0,
  },
  'forgets that an earlier try may have been applied': {
    file: 'sdk/calls/call-retry-state.ts',
    right: 'finalError(error, this.maybeDone)',
    wrong: 'error',
    foundBy: 'lost answer: a later refusal',
    driver: 1,
  },
  'ignores the wait that a node asks for': {
    file: 'sdk/calls/call-retry-policy.ts',
    right: 'Math.max(failure.retryAfterMs,',
    wrong: 'Math.max(0,',
    foundBy: 'overload: the retry waits',
    driver: 2,
  },
  'stops at an empty page': {
    file: 'sdk/calls/calls.ts',
    right: 'yield page\n',
    wrong: 'yield page\nif (page.tasks.length === 0) return\n',
    foundBy: 'pages: all are read',
    driver: 0,
  },
  'runs on after its lease has expired': {
    file: 'sdk/worker/lease-deadline.ts',
    right: 'sentMs + ttlMs - marginMs',
    wrong: 'sentMs + 100 * ttlMs',
    foundBy: 'leases: a handler is stopped',
    driver: 1,
  },
  'stops without waiting for its handlers': {
    file: 'sdk/worker/worker.ts',
    right: 'this.drain(deadlineMs ?? stopMsDefault,',
    wrong: 'this.drain(0,',
    foundBy: 'stop: a running handler',
    driver: 2,
  },
  'accepts a replayed webhook': {
    file: 'sdk/receiver/signature.ts',
    right: 'sentMs + 999 < nowMs - toleranceMs',
    wrong: 'false',
    foundBy: 'signatures:',
    driver: 0,
  },
  'ignores fencing tokens': {
    file: 'sdk/receiver/memory-store.ts',
    right: 'entry.token > token',
    wrong: 'false',
    foundBy: 'deduplication: an attempt that was overtaken',
    driver: 1,
  },
}

for (const fault of Object.values(faults)) {
  if (String(fault.driver) !== process.env['WRONG_CLIENT']) continue
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      if (!url.endsWith(`/${fault.file}`)) return loaded
      const source = Buffer.from(loaded.source as Uint8Array).toString()
      assert.ok(source.includes(fault.right), `${fault.file} no longer has: ${fault.right}`)
      return { ...loaded, source: source.replace(fault.right, fault.wrong) }
    },
  })
}
