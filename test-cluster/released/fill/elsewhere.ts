// Adapts the API calls (steps) that create the compatibility test data, so that they can run again
// on the same cluster, with other namespaces, dates and another receiver.

import { receiverHost, receiverPort, type Step } from './step.ts'

const names = 'default|billing|halted|last|gone'
const inPaths = new RegExp(`namespaces/(${names})(?=[/"])`, 'g')
const inBodies = new RegExp(`"namespace":"(${names})"`, 'g')
const instants = /\b20\d\d-\d\d-\d\dT[\d:.]+Z/g

export interface Relocation {
  /** The suffix for the names of the namespaces. */
  readonly ending: string
  /** The offset that is added to every timestamp. */
  readonly laterMs: number
  /** The receiver's port. */
  readonly port: number
}

export function relocateSteps(
  steps: readonly Step[],
  { ending, laterMs, port }: Relocation,
): readonly Step[] {
  const text = JSON.stringify(steps)
    .replaceAll(inPaths, `namespaces/$1-${ending}`)
    .replaceAll(inBodies, `"namespace":"$1-${ending}"`)
    .replaceAll(`${receiverHost}:${receiverPort}`, `${receiverHost}:${port}`)
    .replaceAll(instants, (instant) => new Date(Date.parse(instant) + laterMs).toISOString())
  return JSON.parse(text) as Step[]
}

const idInBody = /"(?:task|schedule|queue|calendar|secret|credential|connection)Id":"([^"]+)"/
const idInPath = /\/v1\/namespaces\/[^/]+\/\w+\/([^/:]+)/

/** Splits the steps into one ordered chain per resource. Different chains can run concurrently. */
export function splitIntoChains(steps: readonly Step[]): readonly (readonly Step[])[] {
  const chains = new Map<string, Step[]>()
  for (const [at, step] of steps.entries()) {
    const named = idInPath.exec(step.call) ?? idInBody.exec(JSON.stringify(step.body ?? {}))
    const id = named?.[1] ?? `step ${at}`
    const chain = chains.get(id)
    if (chain === undefined) chains.set(id, [step])
    else chain.push(step)
  }
  return [...chains.values()]
}
