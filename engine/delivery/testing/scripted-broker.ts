// A fake broker driver for tests. It records the publishers that were opened and the messages that
// were published. The test decides whether it accepts connections, and confirms or fails each
// message.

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
  /** If true, every message is confirmed immediately. */
  confirms = false
  /** If true, messages stay buffered in the driver until the test calls their `tryLeave`. */
  holds = false
  /** The error with which connections are refused, or '' to accept them. */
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
