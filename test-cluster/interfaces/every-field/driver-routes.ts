// Sends the every-field test's samples through the Python and Go clients. Each step becomes a
// command for a driver program, which calls the client in its language.

import type { TestContext } from 'node:test'
import { type DriverOptions, DriverProcess } from '../conformance/driver-process.ts'
import { buildGoDriver, findPythonDriver } from '../clients/drivers.ts'
import { type Route, createSequentialRunner } from './route.ts'
import { namespace } from './samples.ts'

export async function pythonRoute(t: TestContext, admin: string): Promise<Route | undefined> {
  const driver = await findPythonDriver(t)
  // The client writes a 64-bit integer as a number, which the API also accepts.
  const shown = mapValues((_name, value) =>
    typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value,
  )
  return driver && { ...(await startRoute(t, driver, admin)), shown }
}

export async function goRoute(t: TestContext, admin: string): Promise<Route | undefined> {
  const driver = await buildGoDriver(t)
  // In Go the namespace is a setting of the client, so no struct has it.
  const shown = mapValues((name, value) => (name === 'namespace' ? undefined : value))
  return driver && { ...(await startRoute(t, driver, admin)), shown }
}

function mapValues(reviver: (name: string, value: unknown) => unknown): Required<Route>['shown'] {
  return (_kind, answer) => JSON.parse(JSON.stringify(answer), reviver)
}

async function startRoute(t: TestContext, options: DriverOptions, admin: string): Promise<Route> {
  const env = { ...options.env, SCHEDD_ENDPOINTS: `http://${admin}`, SCHEDD_NAMESPACE: namespace }
  const driver = new DriverProcess({ ...options, env })
  t.after(() => driver.close())
  await driver.connect(admin, namespace)
  const runStep = async (step: object): Promise<unknown> =>
    (await driver.ask<{ value: unknown }>('takeStep', { step })).value
  return {
    run: createSequentialRunner(runStep),
    createByJob: (sample) => runStep({ op: 'createByJob', ...sample }),
  }
}
