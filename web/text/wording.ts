// Helpers for plurals and capitalization.

import { count } from './format.ts'

/** Formats a count with its noun, such as `1 task` or `1,200 tasks`. */
export function plural(amount: string | number | undefined, one: string, many = `${one}s`): string {
  return `${count(amount)} ${Number(amount) === 1 ? one : many}`
}

export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)
