// Checks that a missing driver package produces an error that tells the operator what to do.

import assert from 'node:assert/strict'
import { registerHooks } from 'node:module'
import test from 'node:test'
import { loadDriver } from './drivers.ts'
import { OpenError } from './publisher.ts'

test('a package that is missing is named, and looked for again', async () => {
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      if (specifier !== 'ioredis') return next(specifier, context)
      const error = new Error("Cannot find package 'ioredis'")
      throw Object.assign(error, { code: 'ERR_MODULE_NOT_FOUND' })
    },
  })
  const isTold = (error: unknown): boolean =>
    error instanceof OpenError &&
    error.kind === 'CONFIGURATION' &&
    error.message.endsWith('npm install ioredis')
  await assert.rejects(loadDriver('REDIS'), isTold)
  hooks.deregister()
  assert.equal(typeof (await loadDriver('REDIS')).open, 'function')
})
