// Creates the metadata leader's two notification jobs: one evaluates the rules, and the other sends
// the resulting messages.

import { ChannelSender, type ChannelSenderOptions } from '#engine/api/notifications/channel-sender'
import { Dispatcher, type DispatcherOptions } from './dispatcher.ts'
import { Evaluator, type EvaluatorOptions } from './evaluator.ts'
import { StateWriter } from './state-writer.ts'

export function notificationJobs(
  context: Omit<EvaluatorOptions & DispatcherOptions, 'writer' | 'sender'> & ChannelSenderOptions,
): readonly [Evaluator, Dispatcher] {
  const shared = { ...context, writer: new StateWriter(context) }
  return [new Evaluator(shared), new Dispatcher({ ...shared, sender: new ChannelSender(context) })]
}
