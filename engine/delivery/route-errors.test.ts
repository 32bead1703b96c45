// Checks that the problem list names a route that always fails, and none that sometimes does.

import assert from 'node:assert/strict'
import test from 'node:test'
import { RouteErrors } from './route-errors.ts'
import { listUrlRoutes, type TaskRoutes } from './task-routes.ts'

function routesTo(path: string): TaskRoutes {
  const names = listUrlRoutes(`https://app.example${path}`)
  return { taskKey: path, names, isBroker: false, hasTimedOut: false }
}

test('a route is named until it succeeds, or has not been tried for long', () => {
  const errors = new RouteErrors()
  for (let at = 0; at < 500; at += 1) errors.recordError('app', routesTo(`/api/pay/${at}`), 0)
  errors.recordSuccess('app', routesTo('/api/mail'))
  assert.deepEqual(errors.list('app', 0), ['/api/pay/*'])
  assert.deepEqual(errors.list('app', 600_000), [])
  errors.recordSuccess('app', routesTo('/api/pay/1'))
  assert.deepEqual(errors.list('app', 0), [])
})

test('the retries of a few tasks do not name their route', () => {
  const errors = new RouteErrors()
  for (let at = 0; at < 50; at += 1) errors.recordError('app', routesTo(`/pay/${at % 4}`), 0)
  assert.deepEqual(errors.list('app', 0), [])
})
