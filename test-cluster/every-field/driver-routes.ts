// Python and Go: a driver of each takes the steps on its input, and prints their results.

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { goFor } from '../servers/go.ts'
import { pythonClient, pythonEnv, pythonFor } from '../servers/python.ts'
import type { Route } from './route.ts'
import { namespace } from './samples.ts'

export async function pythonRoute(t: TestContext, admin: string): Promise<Route | undefined> {
  const python = await pythonFor(t, 'oldest')
  if (python === undefined) return undefined
  const driver = join(pythonClient, 'tests/field_driver.py')
  // The client writes a 64-bit integer as a number, which the API takes too.
  const shown = revived((_name, value) =>
    typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value,
  )
  return { run: driven(python, [driver, admin, namespace], pythonEnv), shown }
}

export async function goRoute(
  t: TestContext,
  { admin, scratch }: { readonly admin: string; readonly scratch: string },
): Promise<Route | undefined> {
  const go = await goFor(t)
  if (go === undefined) return undefined
  const driver = join(scratch, 'fielddriver')
  const module = join(import.meta.dirname, '../../clients/go')
  await go.run(`go build -o '${driver}' ./internal/fielddriver`, module)
  // The namespace belongs to the client, and to none of its structs.
  const shown = revived((name, value) => (name === 'namespace' ? undefined : value))
  return { run: driven(driver, [`http://${admin}`, namespace], go.env), shown }
}

function revived(reviver: (name: string, value: unknown) => unknown): Required<Route>['shown'] {
  return (_kind, answer) => JSON.parse(JSON.stringify(answer), reviver)
}

function driven(program: string, args: string[], env: NodeJS.ProcessEnv): Route['run'] {
  return async (steps) => {
    const running = promisify(execFile)(program, args, { env, maxBuffer: 64 << 20 })
    running.child.stdin?.end(JSON.stringify(steps))
    return JSON.parse((await running).stdout)
  }
}
