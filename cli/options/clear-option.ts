// `--clear`: unsets fields in an update, by the names of the options that set them.

import { UsageError } from '../process/failure.ts'

/** The field path of each option, by its name without dashes. */
export type OptionPaths = Readonly<Record<string, string>>

interface Clearable {
  readonly of: string
  readonly paths: OptionPaths
}

export const clearOption = (example: string) => ({
  '--clear <options>': `options to unset, for example ${example}`,
})

export const listClearedOptions = (text = ''): string[] =>
  text
    .split(',')
    .map((name) => name.trim().replace(/^--/, ''))
    .filter(Boolean)

/** Returns the update mask, which has the paths in `set` and the paths that `--clear a,b` unsets. */
export function addClearedPaths(
  set: readonly string[],
  text: string | undefined,
  { of, paths }: Clearable,
): string[] {
  const cleared = listClearedOptions(text).flatMap((name) => {
    const path = Object.hasOwn(paths, name) ? paths[name] : undefined
    if (path === undefined) {
      throw new UsageError(
        `--clear: there is no option --${name} of ${of}`,
        `there are ${Object.keys(paths).join(', ')}`,
        'name some of them, separated by commas',
      )
    }
    if (!set.includes(path)) return [path]
    throw new UsageError(
      `--clear: ${path} is given a value, too`,
      'an option either sets or clears',
      'drop one of the two',
    )
  })
  return [...set, ...cleared]
}
