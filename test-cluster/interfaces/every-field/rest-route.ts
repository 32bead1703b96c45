// Sends the every-field test's samples through REST, whose JSON is the reference for the clients
// and schedctl. This file also creates the resources that the samples refer to.

import assert from 'node:assert/strict'
import { idNames, type Route, type Step, createSequentialRunner } from './route.ts'
import { type JsonObject, queueId } from './samples.ts'

/** Makes a REST call to `/v1/` plus `path`. An error response fails the test. */
export type RestCaller = (verb: string, path: string, body?: object) => Promise<JsonObject>

export function createRestCaller(admin: string): RestCaller {
  return async (method, path, body) => {
    const headers = { 'content-type': 'application/json' }
    const sent = body === undefined ? {} : { body: JSON.stringify(body), headers }
    const response = await fetch(`http://${admin}/v1/${path}`, { method, ...sent })
    const text = await response.text()
    assert.ok(response.ok, `${method} ${path}: ${text}`)
    return JSON.parse(text)
  }
}

export function restRoute(ask: RestCaller, namespace: string): Route {
  const runStep = async (step: Step): Promise<unknown> => {
    assert.ok(step.op !== 'decode', 'REST has no types of its own')
    const name = step.kind.toLowerCase()
    const path = `namespaces/${namespace}/${name}s`
    if (step.op === 'get') return (await ask('GET', `${path}/${step.id}`))[name]
    const body = { [name]: step.value }
    if (step.op === 'update') {
      const updateMask = Object.keys(step.value).join()
      return await ask('PATCH', `${path}/${step.id}`, { ...body, updateMask })
    }
    return ((await ask('POST', path, body))[name] as JsonObject)[idNames[step.kind]]
  }
  return { run: createSequentialRunner(runStep) }
}

/**
 * Creates a namespace with the resources that the samples refer to. Nothing connects to `host`,
 * because the only queue with due tasks is paused.
 */
export async function createNamespace(
  ask: RestCaller,
  { namespace, host }: { readonly namespace: string; readonly host: string },
): Promise<void> {
  await ask('POST', 'namespaces', { namespace: { namespace } })
  const post = (path: string, body: object): Promise<unknown> =>
    ask('POST', `namespaces/${namespace}/${path}`, body)
  await post('queues', { queue: { queueId } })
  await post(`queues/${queueId}:pause`, {})
  await post('calendars', { calendar: { calendarId: 'holidays', annualDays: ['05-01'] } })
  await post('webhookSecrets', { secretId: 'signer' })
  const allowedHosts = ['127.0.0.1']
  const bearer = { token: 'sample' }
  const aws = { accessKeyId: 'sample', secretAccessKey: 'sample', region: 'eu-west-1' }
  await post('credentials', { credential: { credentialId: 'bearer', bearer, allowedHosts } })
  await post('credentials', { credential: { credentialId: 'aws', aws, allowedHosts } })
  for (const connectionId of ['rabbitmq', 'nats', 'redisStream', 'kafka', 'sqs']) {
    const kind = `CONNECTION_KIND_${connectionId.replace('Stream', '').toUpperCase()}`
    const credential = connectionId === 'sqs' ? 'aws' : ''
    await post('connections', { connection: { connectionId, kind, addresses: [host], credential } })
  }
}
