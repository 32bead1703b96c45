// The entry point of a driver's thread. It loads the driver for one kind of broker, and makes the
// calls that the main thread requests. An uncaught error ends this thread and nothing else.

import { parentPort, workerData } from 'node:worker_threads'
import { defined } from '#base/assert'
import { clockSince } from '#base/clock'
import { createAddressGuard } from '../address-guard.ts'
import { resolveName, setDefaultResolver } from '../names/resolver.ts'
import {
  type DriverEvent,
  type DriverRequest,
  type DriverThreadData,
  type OpenRequest,
  toPostedError,
} from './driver-messages.ts'
import { loadDriver } from './drivers.ts'
import { type PublishCall, unpackCalls } from './packed-calls.ts'
import {
  disconnectedError,
  type Driver,
  type Publisher,
  type PublisherOptions,
} from './publisher.ts'
import { RenewedLogins } from './renewed-login.ts'

setDefaultResolver(resolveName)

const port = defined(parentPort ?? undefined, 'this file is the first of a thread')
const { kind, monotonicZeroMs } = workerData as DriverThreadData
const clock = clockSince(monotonicZeroMs)
const logins = new RenewedLogins(clock)
const publishers = new Map<number, Publisher>()
const events: DriverEvent[] = []

// Confirmations that arrived just before a crash are still passed on, to avoid duplicates.
process.on('exit', flush)
loadDriver(kind).then(serve, (error: unknown) => {
  emit({ type: 'unloadable', error: toPostedError(error) })
})

function serve(driver: Driver): void {
  emit({ type: 'loaded', windowMax: driver.windowMax })
  port.on('message', (request: DriverRequest) => {
    const { publisher } = request
    if (request.type === 'open') void open(driver, request)
    else if (request.type === 'publish') {
      const calls = unpackCalls(request.calls, () => clock.monotonicMs())
      for (const call of calls) void publish(publisher, call)
    } else {
      publishers.get(publisher)?.close()
      publishers.delete(publisher)
    }
  })
}

async function open(driver: Driver, request: OpenRequest): Promise<void> {
  const { publisher } = request
  const guard = createAddressGuard(request.allowNetworks)
  const onLost = (error: unknown): void =>
    emit({ type: 'lost', publisher, error: toPostedError(error) })
  try {
    const options: PublisherOptions = {
      ...request.options,
      isRefused: (address) => guard.refuses(address),
      onLost,
      onLeaving: () => emit({ type: 'leaving', publisher }),
      onLeaders: (topic, leaders) => emit({ type: 'leaders', publisher, topic, leaders }),
      onBlocked: (reason) => emit({ type: 'blocked', publisher, reason }),
    }
    const opened = await logins.open(driver, options, request.allowNetworks)
    publishers.set(publisher, opened)
    emit({ type: 'opened', publisher, serverVersion: opened.serverVersion })
  } catch (error) {
    onLost(error)
  }
}

async function publish(publisher: number, { call, message }: PublishCall): Promise<void> {
  try {
    const opened = publishers.get(publisher)
    if (opened === undefined) throw disconnectedError()
    const receipt = await opened.publish(message)
    emit({ type: 'confirmed', publisher, call, receipt })
  } catch (error) {
    emit({ type: 'failed', publisher, call, error: toPostedError(error) })
  }
}

/** The events of one turn share a message, because each message wakes the main thread. */
function emit(event: DriverEvent): void {
  if (events.push(event) === 1) setImmediate(flush)
}

function flush(): void {
  port.postMessage(events.splice(0))
}
