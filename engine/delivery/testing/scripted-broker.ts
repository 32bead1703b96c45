// A broker for tests that does what it is told: it lets in, confirms, refuses and breaks off.
// Owns: what was opened and what was published.  Does not: know any protocol.

import type { FailureKind } from '#machine'
import type { PublishQueueSettings } from '../brokers/publish-queue.ts'
import {
  type Driver,
  type Endpoint,
  OpenError,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  type Receipt,
} from '../brokers/publisher.ts'

export interface Published {
  readonly message: OutgoingMessage
  readonly publisher: ScriptedPublisher
  readonly confirm: (receipt?: Receipt) => void
  readonly fail: (error: unknown) => void
}

export class ScriptedPublisher implements Publisher {
  readonly serverVersion = '1'
  readonly options: PublisherOptions
  isClosed = false
  private readonly broker: ScriptedBroker

  constructor(broker: ScriptedBroker, options: PublisherOptions) {
    this.broker = broker
    this.options = options
  }

  publish(message: OutgoingMessage): Promise<Receipt> {
    if (!this.broker.holds) message.tryLeave()
    return new Promise((resolve, reject) => {
      const confirm = (receipt: Receipt = {}): void => resolve(receipt)
      this.broker.published.push({ message, publisher: this, confirm, fail: reject })
      if (this.broker.confirms) confirm()
    })
  }

  close(): void {
    this.isClosed = true
  }
}

export class ScriptedBroker implements Driver {
  readonly windowMax: number
  readonly opened: ScriptedPublisher[] = []
  readonly published: Published[] = []
  /** Each message at once. */
  confirms = false
  /** Messages wait in the driver: whoever tests it lets them leave. */
  holds = false
  /** Why nobody is let in; '' : all are. */
  refuses = ''
  refusesAs: FailureKind = 'CONNECT'

  constructor(windowMax = 1_000) {
    this.windowMax = windowMax
  }

  async open(options: PublisherOptions): Promise<Publisher> {
    if (this.refuses !== '') throw new OpenError(this.refusesAs, this.refuses)
    const publisher = new ScriptedPublisher(this, options)
    this.opened.push(publisher)
    return publisher
  }

  settings(name = 'connection default/a'): PublishQueueSettings {
    const endpoint: Endpoint = { host: 'broker', port: 1, address: '192.0.2.1' }
    return {
      name,
      driver: async () => this,
      endpoints: { list: async () => [endpoint], isRefused: () => false },
      tls: false,
      credential: undefined,
      options: {},
    }
  }
}
