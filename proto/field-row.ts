// What a row of fields.ts can say.

import type { fieldTypes } from './gen/field-types.ts'

type Types = typeof fieldTypes

/** A row for each field of each message. TaskTemplate has the rows of Task. */
export type FieldTable = {
  readonly [M in Exclude<keyof Types, 'TaskTemplate'>]: {
    readonly [F in keyof Types[M]]: RowFor<Types[M][F]>
  }
}

type RowFor<Type> = Pick<FieldRow, 'since'> & (Offered | Excused | GroupFor<Type>)

/** It has an option, and a place in the forms or a reason for having none. */
type Offered = Omit<FieldRow, keyof Group> &
  Required<Pick<FieldRow, 'flag' | 'help'>> &
  ({ readonly label: string } | { readonly noForm: string })

type Excused = Required<Pick<FieldRow, 'byHand'>> | Required<Pick<FieldRow, 'notOffered'>>

/** A single message, whose own fields have the options. */
type GroupFor<Type> = Type extends { readonly isList: true }
  ? never
  : Type extends { readonly type: infer M extends keyof Types }
    ? Pick<FieldRow, 'hint' | 'section'> & Group<keyof Types[M]>
    : never

/** The `hint` and `section` of a group replace those of its fields. */
export interface Group<Name extends PropertyKey = string> {
  /** What differs in this use of the message. */
  readonly parts?: { readonly [F in Name]?: FieldRow }
  /** An update replaces the message as a whole, and its other options need the first. */
  readonly whole?: { readonly example: string }
}

/** A folded part of a form. Each form has its own title for it. */
export type Section = 'times' | 'request' | 'timing' | 'retries' | 'keys' | 'about' | 'retention'

export interface FieldRow extends Group {
  /** For a field newer than 0.5.0: the feature level from which the API takes it. */
  readonly since?: number
  /** The option of schedctl. The field's type decides how its value is read. */
  readonly flag?: `--${string}`
  readonly help?: string
  /** Of an integer. Default: from 0 on. */
  readonly range?: { readonly min: number; readonly max?: number }
  /** 0 means unlimited, which schedctl points out: elsewhere it stops everything. */
  readonly isLimit?: true
  /** When the option takes an empty text. Default: never, since a shell variable may be unset. */
  readonly empty?: 'always' | 'in update'
  /** The value of an enum that a flag without a value, and a checkbox, stand for. */
  readonly sets?: string
  /** In the dashboard's forms and on its pages. */
  readonly label?: string
  /** Shown while the form's field is empty: the default, or an example. */
  readonly hint?: string
  /** Default: the top of the form. */
  readonly section?: Section
  /** The labels of an enum's values, the default first. Without them: the values' names. */
  readonly choices?: Readonly<Record<string, string>>
  /** Why the table gives the forms no field for it. */
  readonly noForm?: string
  /** Which hand-written option sets it. */
  readonly byHand?: string
  /** Why only the API and resource files can set it. */
  readonly notOffered?: string
}
