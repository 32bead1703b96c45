// Lists the tests of the last release that do not pass unchanged. A test belongs here only if it
// expects a wrong result, the wording of a message, or something that a **Break** in the changelog
// has ended. In any other case, fix the client. Each new release empties the list.

interface Exceptions {
  /** These tests are not run. The key is the test's name, and the value is the reason. */
  readonly dropped?: Readonly<Record<string, string>>
  /** These quotes of messages are replaced before the tests run. */
  readonly reworded?: readonly (readonly [file: string, was: string, is: string])[]
}

const refusedSchedules =
  "a job can no longer delete another's schedule, or leave out a zone that its definition has"

const refusedRepairs = 'a repair that is known to do harm now needs force'

/** The key is the name of a suite. */
export const exceptions: Readonly<Record<string, Exceptions>> = {
  typescript: {
    dropped: {
      'RERUN-4: a success settles its original for good, and only settled work is purged':
        refusedRepairs,
      'an original does not repeat the children of a cancelled or deleted copy': refusedRepairs,
      'an undeleted copy settles its original, until that gets new content': refusedRepairs,
      'LEASE-9: a dead letter that succeeded says so, and a bulk redrive leaves it out':
        refusedRepairs,
      'STEP-11: RedriveDeadLetters runs a call once, and only if its caller needs it':
        refusedRepairs,
      'STEP-12: RedriveDeadLetters warns of jobs that may have compensated, or leaves them out':
        refusedRepairs,
      'STEP-11: BulkRerunTasks runs a call once, and only if its caller needs it': refusedRepairs,
      'STEP-12: BulkRerunTasks warns of jobs that may have compensated, or leaves them out':
        refusedRepairs,
      "another job's schedule and an option that is not inherited warn, or are refused if strict":
        refusedSchedules,
      'GROUP-3: a cancel reaches more descendants than one entry sweeps':
        "a cancel now also ends the job's failed children",
      'do not multiply a slow job, which is listed as a problem':
        'a job with the default timeout is no longer retried beside its handler',
      'a step warns once for each job of options that it does not know, and goes on':
        'a new step now refuses an option that it does not know',
      'a later time for a waiting job warns, and the present undoes it':
        'a job that waits for a signal can no longer be postponed',
      'a result that can not be remembered leaves a note; the work is done once (CLIENT-13)':
        'a bigint in a result is now stored as an integer',
      'known fault: a step that takes real time is listed before an earlier one':
        'it expects a wrong order',
      "tasks that are named after runs are neither listed nor removed with their schedule's runs":
        'the list of occurrences now also has the runs whose records are gone',
    },
    reworded: [['sdk/jobs/job.test.ts', '0 is ambiguous', 'must not be 0']],
  },
  go: {
    dropped: {
      TestTasksAreFoundByPayloadAndRunWithANewPolicy: refusedRepairs,
    },
  },
  python: {
    dropped: {
      test_a_job_that_is_not_strict_only_warns:
        '`pytest.raises` no longer catches the exception of a job that is not strict',
      test_an_older_suite_with_an_older_server: 'the test server has to be of 0.12.0 or later',
      test_foreign_schedules_and_lost_options_warn_or_are_refused: refusedSchedules,
    },
    reworded: [
      ['clients/python/tests/test_inputs.py', 'max_affected: is 0', 'max_affected: must not be 0'],
    ],
  },
}
