// Lists the tests of earlier releases that do not pass unchanged. A test belongs here only if it
// expects a wrong result, a refusal or the wording of a message. In any other case, fix the client.

interface Exceptions {
  /** These tests expect a wrong result, and are not run. The value says what is right. */
  readonly corrected?: Readonly<Record<string, string>>
  /** These tests expect a refusal that is now a warning. They must pass with SCHEDD_STRICT=1. */
  readonly needStrict?: readonly string[]
  /** These quotes of messages, or of one wrong value, are replaced before the tests run. */
  readonly reworded?: readonly (readonly [file: string, was: string, is: string])[]
}

const workIsDone = 'A job whose result cannot be stored completes, because its work is done.'
const failureIsHandled = 'A failure handler runs whoever has created the task.'
const endpointAdvice = [
  'clients/python/tests/test_inputs.py',
  'give host:port',
  'give the admin port',
] as const
/** A job that never ran has not failed, so its failure rate is 0. */
const rateWithoutRuns = [
  'testkit/declared-jobs.test.ts',
  "['report', '0', '0', '1', 1,",
  "['report', '0', '0', '1', 0,",
] as const

/** The key is the name of a suite and the version of its release. */
export const exceptions: Readonly<Record<string, Exceptions>> = {
  'python 0.5.0': {
    corrected: {
      test_no_handler_ends_its_worker_or_loses_its_outcome:
        'A snooze that is too long is shortened, and does not fail the attempt.',
      test_the_attempt_timeout_of_the_queue_aborts_a_handler:
        'The node ends an attempt at its timeout, without waiting for the worker to report it.',
    },
    reworded: [endpointAdvice],
  },
  'typescript 0.6.0': {
    corrected: {
      'a result that does not fit, or is no JSON, is a dead letter': workIsDone,
      'a task without the callback is warned of once': failureIsHandled,
      'a producer that broke off starts over': 'The members that it had read are not dropped.',
      'a deploy removes what has gone':
        'The server removes a schedule and its job without waiting for another declaration.',
    },
    reworded: [
      ['sdk/jobs/job.test.ts', 'is no Standard Schema', 'is not a Standard Schema'],
      ['sdk/jobs/job.test.ts', 'nor a schedule', 'or a schedule'],
      ['testkit/jobs.test.ts', 'is no job of', 'is not a job of'],
      ['testkit/group-failures.test.ts', 'failed by the tasks', 'failed because of tasks'],
      ['testkit/read-back.test.ts', 'not its admin port', 'or its admin port'],
    ],
  },
  'python 0.6.0': {
    corrected: { test_once_rolls_back_a_wrong_result: workIsDone },
    reworded: [endpointAdvice],
  },
  'go 0.6.0': {
    corrected: { 'TestJobs/misfits': workIsDone, 'TestJobs/unaware': failureIsHandled },
  },
  'typescript 0.7.0': {
    needStrict: ['a mistake in a declaration is refused at once, by its field'],
    reworded: [rateWithoutRuns],
  },
  'python 0.7.0': { needStrict: ['test_tests_share_a_server_and_fail_with_their_jobs'] },
  'go 0.7.0': {
    corrected: {
      'TestJobs/misfits':
        "An input of another version waits for that version's workers, and does not fail at once.",
    },
    needStrict: ['TestJobs/arguments'],
  },
  'typescript 0.8.0': { reworded: [rateWithoutRuns] },
  'typescript 0.9.0': { reworded: [rateWithoutRuns] },
}
