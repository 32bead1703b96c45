// A step is one REST call that creates compatibility test data on a node.

export interface Step {
  /** The method, a space, and the path. */
  readonly call: string
  readonly body?: object
}

/** The receiver's address is fixed, because the recorded tasks contain it. */
export const receiverHost = '127.88.94.1'
export const receiverPort = 8_699

/**
 * Builds a webhook target for the receiver. The path selects the response (see executors/answering.ts).
 */
export const webhook = (path: string, more: object = {}): { readonly webhook: object } => ({
  webhook: { url: `http://${receiverHost}:${receiverPort}/${path}`, ...more },
})

export const encodePayload = (value: unknown): string =>
  Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)).toString('base64')
