// Opens a TCP connection to whichever of a name's addresses answers first ("Happy Eyeballs",
// RFC 8305). Node's `autoSelectFamily` aborts each try when it begins the next one, so it never
// reaches a host that is over 250 ms away and whose last address is unusable.
//   NAME-7. The try at the preferred address continues until another succeeds or the time is up.

import type { LookupAddress } from 'node:dns'
import { connect, isIP, type Socket, type TcpNetConnectOpts } from 'node:net'
import { systemClock, type Timer } from '#base/clock'
import { createNoAnswerError, type Resolve } from './name-lookup.ts'

/** The head start of each address. A shorter one opens more connections that are never used. */
const staggerMs = 250
/** This bounds the sockets for a dead host with many addresses, and gives each over a second. */
const triesMax = 6
/** These errors mean that this machine lacks the address's family, and say nothing of the host. */
const noRouteCodes = new Set<unknown>(['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'])

interface Options {
  readonly socket: TcpNetConnectOpts & { readonly host: string }
  readonly resolve: Resolve
  /** The time for the lookup and all tries together. */
  readonly timeoutMs: number
}

type Done = (result: Socket | Error) => void

export class AddressRace {
  readonly #options: Options
  readonly #tries = new Set<Socket>()
  readonly #errors: NodeJS.ErrnoException[] = []
  readonly #deadline: Timer
  #done: Done | undefined
  /** This is undefined until the name has been resolved. */
  #untried: LookupAddress[] | undefined
  #stagger: Timer | undefined
  #winner: Socket | undefined

  /** Begins to connect. `done` is called once, and never before this has returned. */
  constructor(options: Options, done: Done) {
    const { host } = options.socket
    this.#options = options
    this.#done = done
    this.#deadline = systemClock.after(options.timeoutMs, () => this.#timeOut())
    const begin = (error: Error | null, addresses: readonly LookupAddress[]): void => {
      if (error !== null) return process.nextTick(() => this.#end(error))
      this.#untried = alternateFamilies(addresses)
      this.#tryNext()
    }
    if (isIP(host) === 0) options.resolve(host, begin)
    else begin(null, [{ address: host, family: isIP(host) }])
  }

  /** Aborts the tries, or closes the connection if it is already open. */
  destroy(error: Error): void {
    this.#winner?.destroy(error)
    process.nextTick(() => this.#end(error))
  }

  #tryNext(): void {
    this.#stagger?.cancel()
    const next = this.#untried?.shift()
    if (next === undefined || this.#done === undefined) return
    const [, second] = this.#tries
    if (second !== undefined && this.#tries.size === triesMax) this.#tries.delete(second.destroy())
    const socket = connect({ ...this.#options.socket, host: next.address })
    this.#tries.add(socket)
    socket.once('connect', () => {
      this.#winner = socket
      this.#end(socket)
    })
    // This listener is never removed, so that an error after the handover is not unhandled.
    socket.on('error', (error) => this.#recordFailure(socket, error))
    // A lagging thread runs its timers first, so it must look at its sockets before it adds one.
    this.#stagger = systemClock.after(staggerMs, () => systemClock.soon(() => this.#tryNext()))
  }

  #recordFailure(socket: Socket, error: Error): void {
    if (!this.#tries.delete(socket)) return
    this.#errors.push(error)
    this.#tryNext()
    if (this.#tries.size > 0) return
    this.#giveUp(this.#errors.find(({ code }) => !noRouteCodes.has(code)) ?? error)
  }

  #timeOut(): void {
    const { socket, timeoutMs } = this.#options
    if (this.#untried === undefined) return this.#end(createNoAnswerError(socket.host))
    const error = new Error(`no connection after ${timeoutMs} ms`)
    this.#giveUp(Object.assign(error, { code: 'ETIMEDOUT' }))
  }

  #giveUp(error: Error): void {
    this.#options.resolve.expire?.(this.#options.socket.host)
    this.#end(error)
  }

  #end(result: Socket | Error): void {
    const done = this.#done
    this.#done = undefined
    this.#deadline.cancel()
    this.#stagger?.cancel()
    for (const socket of this.#tries) if (socket !== result) socket.destroy()
    this.#tries.clear()
    done?.(result)
  }
}

/** A broken family then delays the other by one try, however many addresses it has. */
function alternateFamilies(addresses: readonly LookupAddress[]): LookupAddress[] {
  const distinct = new Map(addresses.map((one) => [one.address, one])).values()
  const [preferred = [], other = []] = Map.groupBy(distinct, ({ family }) => family).values()
  return [...preferred.flatMap((one) => [one, ...other.splice(0, 1)]), ...other]
}
