// Tests the REST routes. A failure means that an API method is unreachable, or that a path leads to
// the wrong method.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ServiceDefinition } from '@grpc/grpc-js'
import { serviceDefinition } from '#proto'
import { serviceNames } from '#engine/server/server'
import { Routes } from './routes.ts'

const routes = new Routes(serviceNames)

describe('REST paths', () => {
  test('every call that is no stream has one, and it leads back to it', () => {
    for (const service of serviceNames) {
      const methods = serviceDefinition(service) as unknown as ServiceDefinition
      for (const [name, method] of Object.entries(methods)) {
        if (method.requestStream || method.responseStream) continue
        const { options } = method as unknown as {
          readonly options: { readonly '(google.api.http)': Record<string, string> }
        }
        const http = options['(google.api.http)']
        const [verb = '', template = ''] =
          Object.entries(http).find(([key]) => key !== 'body') ?? []
        const path = template.replace(/\{[\w.]+\}/g, 'a%3Ab')
        const found = routes.find(verb.toUpperCase(), path)
        assert.equal(found?.route.method, `${service}/${name}`, `${verb} ${template}`)
        for (const value of found.values.values()) assert.equal(value, 'a:b')
      }
    }
  })

  test('a verb of its own belongs to the method, not to the id', () => {
    const path = '/v1/namespaces/default/tasks/report'
    assert.equal(routes.find('GET', path)?.route.method, 'TaskService/GetTask')
    assert.equal(routes.find('POST', `${path}:cancel`)?.route.method, 'TaskService/CancelTask')
    assert.equal(routes.find('POST', `${path}:nothing`), undefined)
    // Ids may contain a colon. The suffix belongs to the id unless it names a method.
    const found = routes.find('GET', `${path}:17`)
    assert.deepEqual([...(found?.values.values() ?? [])], ['default', 'report:17'])
    const cancel = routes.find('POST', `${path}:17:cancel`)
    assert.deepEqual([...(cancel?.values.values() ?? [])], ['default', 'report:17'])
    assert.deepEqual(routes.verbsAt(path).toSorted(), ['DELETE', 'GET', 'PATCH'])
    assert.deepEqual(routes.verbsAt(`${path}:cancel`), ['POST'])
  })
})
