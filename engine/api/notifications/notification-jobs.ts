// Creates the metadata leader's two notification jobs: one evaluates the rules, and the other sends
// the resulting messages.

import type { SurveyContext } from '../problems/survey.ts'
import { ChannelSender, type ChannelSenderOptions } from './channel-sender.ts'
import { Dispatcher } from './dispatcher.ts'
import { Evaluator } from './evaluator.ts'
import { StateWriter, type StateWriterOptions } from './state-writer.ts'

export function notificationJobs(
  context: StateWriterOptions & SurveyContext & ChannelSenderOptions,
): readonly [Evaluator, Dispatcher] {
  const shared = { ...context, writer: new StateWriter(context) }
  return [new Evaluator(shared), new Dispatcher({ ...shared, sender: new ChannelSender(context) })]
}
