// The rows for the fields that most resources have.

export const id = { byHand: 'the argument' }
export const namespace = { byHand: '--namespace' }
export const etag = { byHand: '--etag' }
export const description = {
  flag: '--description <text>',
  help: 'free-form description',
  empty: 'always',
  label: 'Description',
} as const
export const labels = {
  flag: '--label <key=value>',
  help: 'label for filtering',
  label: 'Labels',
  hint: 'team=billing',
} as const

/** Secrets are read from a file, because other users can see the arguments of a process. */
export const secret = { flag: '--secret-file <file>', syntax: 'secret', isRequired: true } as const
