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
    ? Pick<FieldRow, 'label' | 'hint' | 'section'> & Group<keyof Types[M]>
    : never

/**
 * The `hint` and `section` of a group replace those of its fields. A group has a `label` if users
 * choose whether it is there at all, as with the kind of a channel or a condition of a rule.
 */
export interface Group<Name extends PropertyKey = string> {
  /** What differs in this use of the message. */
  readonly parts?: { readonly [F in Name]?: FieldRow }
  /** An update replaces the message as a whole, and its other options need the first. */
  readonly whole?: { readonly example: string }
}

/** A folded part of a form. Each form has its own title for it. */
export type Section =
  | 'times'
  | 'request'
  | 'timing'
  | 'retries'
  | 'keys'
  | 'about'
  | 'retention'
  | 'advanced'

/** How users write a value whose type alone does not say it. */
export type Syntax =
  /** A list of strings without spaces, which a form takes on one line. */
  | 'words'
  /** Dates, each with an optional name. */
  | 'days'
  /** Names such as `sat`, for the numbers 1 to 7. */
  | 'weekdays'
  /** A map that an update replaces, whereas it merges labels and headers. */
  | 'wholeMap'
  /** For these three, the option names a file that holds the value. */
  | 'ics'
  | 'pem'
  | 'secret'

export interface FieldRow extends Group {
  /** The feature level from which the API takes the field. Every new field needs it. */
  readonly since?: number
  /** The option of schedctl. The field's type decides how its value is read. */
  readonly flag?: `--${string}`
  readonly help?: string
  /** Gives a bool a second option, `--no-…`, with this help. */
  readonly helpOfNo?: string
  readonly syntax?: Syntax
  /** If the option names a file: the name to use in the command that the dashboard shows. */
  readonly file?: string
  /** A form always sends a value. If the field is immutable, `create` demands its option too. */
  readonly isRequired?: boolean
  /** The bounds of an integer. By default it may be 0 or more. */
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
  /** A sentence below the form's field. */
  readonly note?: string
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
