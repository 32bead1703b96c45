// The text of docs/reference/limits.md. list-limits.ts replaces the names in braces by values.

export const limitsText: string = `
# Limits

A request that exceeds a limit is refused, unless the value is marked as truncated.
Lengths without a unit are in characters. A release may raise a limit, but does not lower one.
Limits that an operator sets are in the [configuration](configuration.md).

## Names

| name | length | characters |
|---|---|---|
| namespace | {namespaceCharsMax} | \`a-z 0-9 -\` |
| task id | {taskIdCharsMax} | \`A-Z a-z 0-9 _ . : ~ -\`, and \`@\` from another task's id |
| schedule id | {scheduleIdCharsMax} | as a task id, without \`@\` |
| worker id, handler | {workerIdCharsMax}, {handlerCharsMax} | as a task id, without \`@\` |
| queue id | {queueIdCharsMax} | \`A-Z a-z 0-9 _ . -\` |
| calendar, secret, credential or connection id | {resourceIdCharsMax} | as a queue id |
| request id | {requestIdCharsMax} | visible ASCII |
| ordering, concurrency or fairness key | {keyBytesMax} | |
| dedupe key | {dedupeKeyBytesMax} | |
| description, reason | {descriptionCharsMax}, {reasonCharsMax} | |

## Tasks

| what | limit | default |
|---|---|---|
| payload | {payloadBytesDefaultMax}; \`tasks.payloadBytesMax\` allows up to {payloadBytesMax} | |
| due time | {horizonMs} ahead | now |
| priority | 0 to {priorityMax} | |
| labels | {labelCountMax}, besides those that an application adds by itself | |
| label | key {labelKeyCharsMax}, value {labelValueCharsMax} | |
| metadata | {metadataCountMax} entries, {metadataBytesMax} in all | |
| metadata entry | key {metadataKeyCharsMax}, value {metadataValueCharsMax} | |
| callbacks | {callbackCountMax}, besides a job's failure handler | |
| row of \`task create --file\` | {cli/task-file/rows#rowCharsMax} | |
| jitter | {jitterMsMax} | |
| start deadline | {startDeadlineMsMin} to {startDeadlineMsMax} | |
| dedupe window | {dedupeWindowMsMin} to {dedupeWindowMsMax} | until the task ends |
| fairness weight | 1 to {fairnessWeightMax} | 1 |
| retention after its end | {retentionMsMin} to {retentionMsMax} | {retentionMsDefault}, but a dead letter stays |
| attempts on record | the first, and the last {machine/limits#attemptsKeptMax} | |

## Groups and digests

| | limit |
|---|---|
| Children | {batchCountMax} in one call, {machine/limits#childrenMax} in one group |
| Children of one call, with what they inherit from their jobs | {childrenBytesMax} |
| Levels below the root | {machine/limits#familyDepthMax} |
| Name of a child | {childNameBytesMax} |
| Predecessors (siblings to run after) | {predecessorCountMax} of one child |
| Predecessors of all children of a task | {machine/limits#edgesPerParentMax} |
| Nested groups that fail at once when left open | {machine/limits#openGroupsTrackedMax} |
| Timeout of a wait | {groupTimeoutMsMin} to {groupTimeoutMsMax}; no child may be due later |
| Digest | {machine/limits#collectedEventsMax} events and {machine/limits#collectedBytesMax} |

If a handler [leaves more nested groups open](../guides/groups.md#names-and-repetitions)
than that, the others fail at their timeout.

## Steps

| | limit |
|---|---|
| Steps of one job | {machine/limits#stepsMax} |
| Their results and signals together | {machine/limits#stepResultBytesMax} |
| Log lines of a step | {machine/limits#stepLogLinesMax} |
| Logs of all steps | the newest {machine/limits#stepLogBytesMax} |
| Depth of calls | {machine/limits#familyDepthMax} |

## Retries

| what | limit | default |
|---|---|---|
| attempts | {attemptsMax}, or unlimited | until the maximum age |
| maximum age | {retryAgeMsMin} to {retryAgeMsMax} | {retryAgeMsDefault} |
| first backoff | {minBackoffMsMin} to {minBackoffMsMax} | {minBackoffMsDefault} |
| longest backoff | {maxBackoffMsMax} | {maxBackoffMsDefault} |
| longest backoff, if the attempts are limited | {maxBackoffMsMax} | {maxBackoffCountedMsDefault} |
| multiplier | {backoffMultiplierMin} to {backoffMultiplierMax} | {backoffMultiplierDefault} |
| longest \`Retry-After\` obeyed | {maxRetryAfterMsMax} | {maxRetryAfterMsDefault} |
| listed waits of a retry policy | {retryWaitCountMax}, each up to {retryWaitMsMax} | |
| retry rules | {retryRuleCountMax}, with {retryRuleErrorTypeCountMax} error types each | |

If you limit the number of attempts, there is no maximum age unless you set one.

## Webhooks and brokers

| what | limit | default |
|---|---|---|
| attempt timeout | {attemptTimeoutMsMin} to {attemptTimeoutPushMsMax} | {attemptTimeoutMsDefault} |
| connecting a webhook | {delivery/webhook/connector#connectTimeoutMs} | |
| connections from each node to one host | {hostConnectionsMax} | |
| URL | {urlCharsMax} | |
| headers | {headerCountMax}; name {headerNameCharsMax}, value {headerValueCharsMax} | |
| headers of an SQS message | {api/tasks/input/message-input#sqsHeadersMax} | |
| stored response (truncated) | {responseBytesMax} | {responseBytesDefault} |
| time to report after a 202 | {delivery/webhook/response-rules#reportMsMax} | |

## Workers

| what | limit | default |
|---|---|---|
| timeout | {attemptTimeoutMsMin} to {attemptTimeoutWorkerMsMax} | {attemptTimeoutMsDefault} |
| wait for a handler that outlasts the default timeout | {machine/limits#defaultTimeoutOverrunMsMax} | |
| first wait for a handler that outlasts any other timeout | {machine/limits#overrunMsMax} | |
| queues of a worker | {workerQueueCountMax} | |
| handlers of a worker | {workerHandlerCountMax} | |
| jobs of an application | {applicationJobCountMax} | |
| JSON Schema of a job | {jobSchemaBytesMax}; a larger one is left out | |
| JSON Schemas of an application | {applicationSchemaBytesMax}; the rest is left out | |
| concurrent attempts of a worker | {workerCapacityMax} | |
| lease on a stream | {workerLeaseMsMin} to {workerLeaseMsMax} | {workerLeaseMsDefault} |
| lease of a poll | {leaseTasksTtlMsMin} to {leaseTasksTtlMsMax} | {leaseTasksTtlMsDefault} |
| one poll (\`LeaseTasks\`) | {leaseTasksMax} tasks, {leaseTasksWaitMsMax} of waiting | |
| snooze | {gateway/worker-reports#snoozeMsMin} to {gateway/worker-reports#snoozeMsMax} | |
| result (truncated) | {responseBytesMax} | |
| error message (truncated) | {machine/limits#errorCharsMax} | |
| stack trace (truncated) | {gateway/worker-reports#stackBytesMax} | |
| progress (truncated) | {gateway/worker-progress#progressBytesMax} | |
| lines of an attempt's log (the last are kept) | {machine/limits#logLinesMax} | |
| characters of that log | {machine/limits#logCharsMax} | |
| characters kept of it once a later attempt has ended | {machine/limits#olderLogCharsMax} | |
| line of a log (truncated) | {machine/limits#logLineCharsMax} characters | |

## Schedules and calendars

| what | limit | default |
|---|---|---|
| cron expressions | {schedule/spec#cronMax}, of length {schedule/cron-syntax#cronTextMax} | |
| recurrence rules | {schedule/spec#rrulesMax}, of length {schedule/rrule-syntax#rruleTextMax} | |
| intervals | {schedule/spec#intervalsMax} | |
| length of an interval | {schedule/spec#everyMinMs} to {schedule/spec#everyMaxMs} | |
| single times | {schedule/spec#timesMax} | |
| calendars of a schedule | {calendarUseCountMax} | |
| concurrent runs | {concurrentRunsMax} | |
| buffered runs | {bufferLimitMax} | {bufferLimitDefault} |
| catch-up window | {catchupWindowMsMin} to {catchupWindowMsMax} | {catchupWindowMsDefault}; for the mode all, {catchupWindowMsOfAll} |
| catch-up runs | {catchupRunsMax} | the maximum |
| catch-up grace | {misfireGraceMsMin} to {misfireGraceMsMax} | {misfireGraceMsDefault} |
| runs of a backfill | {backfillCountMax} | {backfillCountDefault} |
| backfill runs per second | {backfillPerSecondMax} | {backfillPerSecondDefault} |
| times in a preview | {matchingTimesMax} | {matchingTimesDefault} |
| days of a calendar | {calendarDayCountMax} | |
| iCalendar file | {calendarIcsBytesMax} | |
| its recurrence rules, other than plain yearly ones | {api/calendars/ical-days#rulesMax} | |
| days of one of its events | {api/calendars/ical-days#eventDaysMax} | |
| texts that select its events | {calendarIcsFilterCountMax} | |

## Queues

| what | limit | default |
|---|---|---|
| rate limit | {dispatchesPerSecondMax} per second | none |
| priority aging | {priorityAgingMsMin} to {priorityAgingMsMax} | {priorityAgingMsDefault} |
| overdue after | {overdueAfterMsMin} to {overdueAfterMsMax} | |
| dead letters | {deadLetterCountMax} | none, or {deadLetterCountDefault} with stop-dispatch |
| retention by count | {keptCountMax} | |
| redrives per second | | {redrivePerSecondDefault} |
| failure groups | {shard/query/failure-groups#failureGroupsMax} | |
| causes of one receiver and status | {shard/query/failure-groups#causesPerSymptomMax} | |

## Calls

| what | limit | default |
|---|---|---|
| request | {requestBytesMax} | |
| entries of a list or map without a limit of its own | {listEntriesMax} | |
| entries of all lists and maps of a request | {requestEntriesMax} | |
| levels of JSON in a REST request, as in \`payloadJson\` | {jsonDepthMax} | |
| tasks in a batch | {batchCountMax} | |
| page | {pageSizeMax} items, about {pageBytesMax} | {pageSizeDefault} items |
| payloads over 4 KiB that a count reads in a shard before it gives a lower bound | 32 MiB | |
| values of a filter field | {filterValueCountMax} | |
| label selector | {labelSelectorCharsMax} | |
| deadline | {api/request/status#deadlineMaxMs} | {api/request/status#defaultDeadlineMs} |
| waiting for a task or operation | {waitMsMax} | {waitMsDefault} |
| resources in one \`apply\` | {api/config/config-service#resourcesMax} | |
| calls at once on a gRPC connection | {api/request/call-capacity#callsMax} | |
| HTTP connections, with enough open files | {api/request/call-capacity#callsMax} | |
| [waits](../operate/scale.md#waits-and-connections) among either of these | a half | |
| those waits together with the polls of workers | three quarters | |
| waits for the tasks of one shard | {shard/task-waits#waitersMax} | |
| event streams of a node | {api/events/event-watch#watchersMax} | |


These limits do not shrink with \`node.memory\`, so plan for the waits that you expect. Each takes
about 17 KB over gRPC, 30 KB over HTTP, and up to 80 KB over HTTPS. Of that, 11 to 14 KB are in
the heap, and a node aborts when its heap is full. With 512 MiB, keep to about 2,000 waits on a
node.

## Resource files

These hold for each file of \`schedctl apply\` and \`diff\`, and for YAML that is imported.

| what | limit |
|---|---|
| size of one list of resources without aliases, as \`export\` writes it | {cli/resource-files/resource-files#fileBytesMax} |
| size of other YAML | {cli/resource-files/yaml-source#yamlBytesMax} |
| size of other JSON | {cli/resource-files/yaml-source#jsonBytesMax} |
| levels of nesting | {cli/resource-files/yaml-aliases#depthMax} |
| values that YAML aliases expand to | {cli/resource-files/yaml-aliases#aliasedValuesMax} |

## The cluster

These limits apply to all namespaces together. Creating more fails with \`OVERLOADED\`.

| what | limit |
|---|---|
| namespaces | {catalog/resource-table#namespacesMax} |
| queues | {catalog/resource-table#queuesMax} |
| jobs | {catalog/resource-table#jobsMax} |
| stored declarations of applications | {catalog/resource-table#declarationsMax} |
| those of one application | {api/config/stored-declarations#perApplicationMax} |
| keys with their own limit, weight or pause | {catalog/resource-table#keysMax} |
| calendars | {catalog/resource-table#calendarsMax} |
| acknowledged problems | {catalog/resource-table#acknowledgementsMax} |
| how long a problem can stay acknowledged | {api/problems/acknowledgements#spanMsMax} |
| connections | {catalog/resource-table#connectionsMax} |
| signing secrets | {catalog/resource-table#secretsMax} |
| credentials | {catalog/resource-table#credentialsMax} |
| API keys | {catalog/resource-table#apiKeysMax} |
| hosts with a limit | {catalog/resource-table#hostLimitsMax} |
| join tokens used within a week | {catalog/resource-table#joinTokensMax} |
| all of these together | {catalog/resource-table#tableBytesMax} |

## Request ids

A repeated write is recognised while its request id is remembered. After that it is a new write.

| the write | its id is remembered |
|---|---|
| creates or changes a task or schedule | While it is stored, and the id is one of its newest. |
| created a task, now deleted | Until {creationMemoryMs} after the creation. |
| created a schedule, now deleted | Until {creationMemoryMs} after the deletion. |
| deletes a task | For {requestIdMemoryMs}. |
| deletes a schedule | For {api/schedules/schedule-service#deletionMemoryMs}. |
| replaces or debounces a task by its dedupe key, or adds to a digest | For {requestIdMemoryMs}. |
| gets an existing task by its dedupe key | For {creationMemoryMs}. |
| starts an operation | While the operation is kept. |
| changes a queue or another resource | While the id is one of the cluster's newest. |

A task or schedule keeps its newest {machine/limits#idempotencyRecordsMax} ids,
and the cluster {catalog/resource-table#requestsRememberedMax} for other resources.
When a task's retention ends, all its request ids are forgotten.

## What is remembered

| what | at most |
|---|---|
| events | {shard/event-log#eventsRetainedMs}, and {shard/event-log#eventsRetainedMax} per shard |
| history | 8 d, with [bounds on its detail](../guides/dashboard.md#gaps) |
| finished operations | {api/operations/operation-limits#keptMs} |
| audit records | \`cluster.auditKeptDays\`, and {cluster/metadata/audit-log#keptMax} of them |
| size of the audit log | {cluster/metadata/audit-log#keptBytesMax} |
| log that a node keeps for continuous backup | {cluster/backup/archiver#nodeBytesMax} |
| part of that log that one shard can use | {cluster/backup/archiver#groupBytesMax} |
| an at-most-once task's wait for a backup | {dispatch/pass/archive-wait#archiveWaitMsMax} |
| archived tasks in one undelete or undo | {node/undelete/task-selection#undeleteTasksMax} |
| records in one UndeleteTasks, or groups in one UncancelTasks | {undoItemsMax} |
`

/**
 * API limits that are deliberately not listed, because users rarely reach them or because the text
 * above reads the same limit from the file that enforces it.
 */
export const unlistedLimits: readonly string[] = `
  contentTypeCharsMax consecutiveFailuresMin consecutiveFailuresMax traceparentCharsMax
  tracestateCharsMax routingKeyBytesMax attemptsDefault attemptsUnlimited retryAgeOfRunsMsMin
  retryJitterDefault errorTypeCharsMax resultBytesMax errorMessageCharsMax errorStackBytesMax
  progressBytesMax snoozeMsMin snoozeMsMax cronCountMax cronCharsMax intervalCountMax intervalMsMin
  intervalMsMax rruleCountMax rruleCharsMax singleTimeCountMax nextTimesCount slowStartMsDefault
  payloadFilterCharsMax payloadFilterFieldCountMax catchupRunsDefault
  slowStartMsMax errorContainsCharsMax applyResourceCountMax applyDeletionsDefault
`.split(/\s+/)
