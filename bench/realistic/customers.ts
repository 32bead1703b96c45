// Describes the realistic load: which customer gets each task, and what that task carries. Every
// customer has one HTTPS host, whose name says how it behaves (hosts.ts).

import { hash, randomBytes } from 'node:crypto'
import type { DueTask } from '../subject.ts'

export interface Customers {
  /** The number of hosts. It includes the slow, failing and dead ones. */
  readonly hostCount: number
  readonly sickCounts: Readonly<Record<'slow' | 'failing' | 'dead', number>>
  /** So many hosts share a few addresses, as the customers of a hosting company do. */
  readonly sharedCount: number
  /** Plain tasks go evenly to hosts that answer at once, so that only DNS and TLS are measured. */
  readonly hostsOnly: boolean
  readonly clientCertificates: boolean
  readonly closeConnections: boolean
}

export const domain = 'shop.test'
/** A warm-up uses this port, so that it leaves no connection that the measurement could use. */
export const warmUpPort = 8_443
/** The most webhooks that one customer gets at a time. */
export const customerConcurrency = 32
/** One host in a hundred is busy, and together they get three of five tasks. */
const busy = { hostShare: 0.01, tasksOfFive: 3 }

export function countHealthy({
  hostCount,
  sickCounts: { slow, failing, dead },
}: Customers): number {
  return hostCount - slow - failing - dead
}

/**
 * Sends the tasks to healthy hosts, and adds tasks for the sick ones, which no check expects to
 * arrive. `from` is the number of the first task.
 */
export function assignCustomers(
  customers: Customers,
  tasks: readonly DueTask[],
  from: number,
): DueTask[] {
  const healthyCount = countHealthy(customers)
  const sickHosts = Object.entries(customers.sickCounts).flatMap(([kind, count]) =>
    Array.from({ length: count }, (_, at) => `${kind}-${at}`),
  )
  const countSickBefore = (number: number) => Math.floor((number * sickHosts.length) / healthyCount)
  const sendTo = (host: string, task: DueTask, port = 443): DueTask => ({
    ...task,
    url: `https://${host}.${domain}:${port}/hook`,
    customer: customers.hostsOnly ? undefined : host,
  })
  return tasks.flatMap((task, at) => {
    const number = from + at
    if (task.taskId.startsWith('warm-')) return sendTo(`warm-${number % 32}`, task, warmUpPort)
    const host = customers.hostsOnly ? number % healthyCount : chooseHost(number, healthyCount)
    const own = sendTo(`customer-${host}`, task)
    const sickNumber = countSickBefore(number)
    if (countSickBefore(number + 1) === sickNumber) return own
    const extra = { ...task, taskId: `sick-${task.taskId}` }
    return [own, sendTo(sickHosts[sickNumber % sickHosts.length] ?? '', extra)]
  })
}

function chooseHost(number: number, hostCount: number): number {
  const [round, place] = [Math.floor(number / 5), number % 5]
  if (place >= busy.tasksOfFive) return (round * (5 - busy.tasksOfFive) + place) % hostCount
  return (round * busy.tasksOfFive + place) % Math.ceil(hostCount * busy.hostShare)
}

/** Returns an id that is as scattered in a store as a UUID. The sink removes the first part. */
export const scatterId = (taskId: string): string => `${hash('md5', taskId).slice(0, 16)}_${taskId}`

/** Builds about 2 KB of JSON, of which a third is random. */
export function buildOrder({ taskId, customer }: DueTask): string {
  const random = randomBytes(320).toString('hex')
  const items = Array.from({ length: 20 }, (_, at) => ({
    product: random.slice(32 * at, 32 * (at + 1)),
    quantity: at + 1,
    priceCents: 1_999 + at,
    currency: 'EUR',
  }))
  return JSON.stringify({ type: 'order.renewed', order: taskId, customer, items })
}
