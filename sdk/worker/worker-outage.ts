// Decides which failed connections a worker reports. It tries to reconnect several times a second,
// and its user should hear of each cause only once in an outage.

import { findMistake, type SchedulerError } from '../base/errors.ts'
import { isMissingKey } from '../calls/api-key.ts'

export class Outage {
  private readonly causes = new Set<string>()

  /** Records a failure, and returns whether it is the first with its cause since a recovery. */
  record(error: SchedulerError): boolean {
    // The nodes take turns, and one that stops is first silent, then resets connections and then
    // refuses them. All of that is one cause, unless the error points to a wrong setting.
    const mistake = isMissingKey(error) ? 'no key' : findMistake(error)
    const cause = error.answered ? error.code : (mistake ?? 'no answer')
    const isNew = !this.causes.has(cause)
    this.causes.add(cause)
    return isNew
  }

  end(): void {
    this.causes.clear()
  }
}
