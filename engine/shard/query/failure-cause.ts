// Classifies task failures, so that similar ones can be grouped. The symptom is the coarse class:
// target, kind of failure and status. The cause is finer: the URL path, error and response, without
// the ids, numbers and file names that differ from task to task. A filter selects a cause by a hash
// of these.

import { hash53 } from '#engine/kernel/hash'
import {
  type AttemptRecord,
  type FailureKind as RecordedKind,
  hasFailedWaiting,
  type TaskRecord,
} from '#machine'
import type { Spec } from '../codec/task-spec.ts'
import { isUndelivered } from '../task-output.ts'
import { lastFailure, lastFailureKind } from '../task-view.ts'

export type FailureKind = Exclude<RecordedKind, 'NONE'>

/**
 * How many bytes of a response are read, and how many characters of a pattern distinguish causes.
 */
const responseBytesMax = 2_048
const patternCharsMax = 300

/** The coarse class of a failure, which several causes can share. */
export interface Symptom {
  readonly targetKind: string
  readonly target: string
  /** The kind of failure. EXPIRED means that the task did not start in time. */
  readonly kind: FailureKind | 'EXPIRED'
  /** The response's status, or 0 if there was no response. */
  readonly status: number
}

/** Returns the task's symptom, or undefined if the task has neither failed nor expired. */
export function classifySymptom(task: TaskRecord, spec: Spec): Symptom | undefined {
  // A task that has snoozed since its last failure is not failing any more.
  if (task.state === 'RETRYING' && task.extra?.snoozeKind !== undefined) return undefined
  const kind = task.state === 'EXPIRED' ? 'EXPIRED' : failureKindOf(task)
  if (kind === undefined) return undefined
  const status = kind === 'EXPIRED' ? 0 : lastStatusOf(task)
  return { targetKind: targetKindOf(spec), target: targetOf(spec), kind, status }
}

/**
 * Returns the status of the last attempt, or 0 if the task failed because of tasks that it waited
 * for. Its last attempt may then have the status of a success.
 */
export function lastStatusOf(task: TaskRecord): number {
  return hasFailedWaiting(task) ? 0 : (task.attempts.at(-1)?.status ?? 0)
}

export function formatSymptom({ targetKind, target, kind, status }: Symptom): string {
  return `${targetKind} ${kind} ${status} ${target}`
}

/** The details that distinguish failures with the same symptom. */
export interface Cause {
  readonly hash: string
  /** The URL path with `*` in place of ids. It is '' if no request reached the receiver. */
  readonly path: string
  readonly errorType: string
  /** The queue that held an expired task back. It is '' for other tasks. */
  readonly queue: string
}

export function classifyCause(task: TaskRecord, spec: Spec, { kind }: Symptom): Cause {
  const isExpired = kind === 'EXPIRED'
  const last = isExpired ? undefined : lastFailure(task)
  const url = isExpired || isUndelivered(kind) ? undefined : spec.target.webhook?.url
  const path = url === undefined ? '' : toPathPattern(url)
  const errorType = last?.details?.errorType ?? ''
  const queue = isExpired ? task.definition.queue : ''
  const texts = [findErrorText(task), formatResponseText(last)].map(toMessagePattern)
  return { hash: shortHash([path, errorType, queue, ...texts].join('\n')), path, errorType, queue }
}

/**
 * A cause id selects one cause of a symptom or, with `-not`, all its causes except those listed.
 */
export const causeIdPattern: RegExp = /^[0-9a-z]{6}(?:-[0-9a-z]{6}|-not(?:-[0-9a-z]{6}){0,50})$/

export function causeId(symptom: Symptom, hash: string): string {
  return `${shortHash(formatSymptom(symptom))}-${hash}`
}

export function otherCausesId(symptom: Symptom, hashes: readonly string[]): string {
  return causeId(symptom, ['not', ...hashes].join('-'))
}

export function hasCause(task: TaskRecord, spec: Spec, id: string): boolean {
  const [ofSymptom, ...hashes] = id.split('-')
  const symptom = classifySymptom(task, spec)
  if (symptom === undefined || shortHash(formatSymptom(symptom)) !== ofSymptom) return false
  return hashes.includes(classifyCause(task, spec, symptom).hash) !== (hashes[0] === 'not')
}

function shortHash(text: string): string {
  return hash53(text).toString(36).padStart(6, '0').slice(-6)
}

/** The error of the last attempt, or what the task waited for when it ended. */
export function findErrorText(task: TaskRecord): string {
  const hasNote = task.state === 'FAILED' || task.state === 'EXPIRED'
  const note = hasNote ? (task.extra?.endNote ?? '') : ''
  return task.state === 'EXPIRED' ? note : lastFailure(task)?.error || note
}

/** Formats the beginning of a response as one line without markup. Returns '' if it is not text. */
export function formatResponseText(attempt: AttemptRecord | undefined): string {
  // A worker's failure stores a stack trace as its response, which changes with every deployment.
  if (attempt === undefined || attempt.details?.kind === 'WORKER') return ''
  const text = utf8.decode(attempt.response.subarray(0, responseBytesMax)).trim()
  // Treat invalid UTF-8 as binary, except in the last character, which the truncation may have
  // split.
  if (/\0|\ufffd./s.test(text)) return ''
  const plain = text.startsWith('<') ? text.replaceAll(/<[^<>]*(?:>|$)/g, ' ') : text
  return plain.replaceAll(/\s+/g, ' ').trim()
}

const utf8 = new TextDecoder()

/** The path of a URL, with `*` for its ids. */
export function toPathPattern(url: string): string {
  const path = /^[^/]*\/\/[^/?#]*([^?#]*)/.exec(url)?.[1] || '/'
  // Decode percent escapes first, so that their digits are not mistaken for ids.
  return withoutIds(path.replaceAll(/(?:%[0-9a-f]{2})+/gi, decodePercentEscapes)).slice(
    0,
    patternCharsMax,
  )
}

function decodePercentEscapes(escapes: string): string {
  return utf8.decode(Buffer.from(escapes.replaceAll('%', ''), 'hex'))
}

export function toMessagePattern(text: string): string {
  return withoutIds(withoutFileNames(text.slice(0, responseBytesMax))).slice(0, patternCharsMax)
}

/** An absolute path that ends with an extension. Inside quotes it may contain spaces. */
const filePath =
  /(?<=['"])(?:\/|[a-z]:\\)[^'"]*\.\w+(?=['"])|(?<![^\s'"(=])(?:\/|[a-z]:\\)[^\s'"]*\.\w+/gi
/**
 * Any other word counts as a file only if it has a well-known extension, because `smtp.example.com`
 * and `order.total` do tell causes apart. The group captures the origin of a URL.
 */
const fileName = new RegExp(
  String.raw`(?<![^\s'"(=])(\w+://[^\s/]+)?[^\s'"(=]+\.` +
    String.raw`(?:jpe?g|png|gif|webp|hei[cf]|tiff?|svg|mp[34]|mov|wav|` +
    String.raw`pdf|docx?|xlsx?|csv|txt|xml|eml|zip|gz)\b`,
  'gi',
)

function withoutFileNames(text: string): string {
  return text.replaceAll(filePath, '*').replaceAll(fileName, '$1*')
}

/** A word with a digit or an `@`. The lookbehind keeps the search linear. */
const variableWord = /(?<![\w.+@-])[\w.+-]*[\d@][\w.+@-]*/g
/**
 * A word of at least this length is treated as one id, such as a UUID, whose parts may lack digits.
 */
const wholeIdCharsMin = 20

function withoutIds(text: string): string {
  const replaced = text.replaceAll(variableWord, (word) => {
    const isOneId = word.length >= wholeIdCharsMin && word.replaceAll(/\D/g, '').length > 1
    if (isOneId || word.includes('@')) return '*'
    // Keep a version, as in /v2/, because it is the same for all tasks.
    return word.replaceAll(/[a-z\d]+/gi, (part) => (/^(?:\D+|v\d)$/.test(part) ? part : '*'))
  })
  // Collapse signs and separators, so that 7, -1.5, 1,200 and 12:30 each become a single `*`.
  return replaced.replaceAll(/(?<!\w)-(?=\*)|(?<=\*)(?:[.,:-]\*)+/g, '')
}

/**
 * Returns how the task failed. A FAILED task without a failed attempt counts as CONNECT, because it
 * exceeded its maximum age while it waited for its host.
 */
export function failureKindOf(task: TaskRecord): FailureKind | undefined {
  if (hasFailedWaiting(task)) return 'DEPENDENCY'
  const kind = lastFailureKind(task) ?? 'NONE'
  if (kind !== 'NONE') return kind
  return task.state === 'FAILED' ? 'CONNECT' : undefined
}

/** The name that a filter uses for the empty handler. No real handler name contains parentheses. */
const unnamedHandler = '(unnamed)'

/** The name that a filter's `target` matches: a connection, a handler or a webhook's host. */
export function targetOf({ target }: Spec): string {
  if (target.queue) return target.queue.connection
  if (target.worker) return target.worker.handler || unnamedHandler
  return URL.parse(target.webhook?.url ?? '')?.host ?? ''
}

export function targetKindOf({ target }: Spec): string {
  if (target.queue) return 'queue'
  return target.worker ? 'worker' : 'webhook'
}
