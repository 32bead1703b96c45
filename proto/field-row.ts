// The types of the field table (fields.ts). A row describes one field of the API: its option in
// schedctl, and its place in the dashboard's forms.

import type { fieldTypes } from './gen/field-types.ts'

type Types = typeof fieldTypes

/** A row for each field of each message. TaskTemplate has the rows of Task. */
export type FieldTable = {
  readonly [M in Exclude<keyof Types, 'TaskTemplate'>]: {
    readonly [F in keyof Types[M]]: RowFor<Types[M][F]>
  }
}

type RowFor<Type> = Pick<FieldRow, 'since'> & (Offered | Excused | GroupFor<Type>)

/** A field that has an option, and either a place in the forms or a reason for having none. */
type Offered = Omit<FieldRow, keyof Group> &
  Required<Pick<FieldRow, 'flag' | 'help'>> &
  ({ readonly label: string } | { readonly noForm: string })

type Excused = Required<Pick<FieldRow, 'byHand'>> | Required<Pick<FieldRow, 'notOffered'>>

/** A field that holds one nested message. The fields of that message have the options. */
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
  /** Overrides for the rows of the nested message, which apply only where it is used here. */
  readonly parts?: { readonly [F in Name]?: FieldRow }
  /** If set, the message is nothing without its first option, so its other options require it. */
  readonly whole?: { readonly example: string }
}

/** A folded part of a form. Each form has its own title for it. */
export type Section =
  'times' | 'request' | 'timing' | 'retries' | 'keys' | 'about' | 'retention' | 'advanced'

/** How users write a value whose type alone does not say it. */
export type Syntax =
  /** A list of strings without spaces, which a form takes on one line. */
  | 'words'
  /** Dates, each with an optional name. */
  | 'days'
  /** A time, or a date for that whole day, and a list of them (schedule-dates.ts). */
  | 'timeOrDate'
  | 'timesOrDates'
  /** Names such as `sat`, for the numbers 1 to 7. */
  | 'weekdays'
  /** A map whose values may have several lines. */
  | 'longMap'
  /** For these three, the option names a file that holds the value. */
  | 'ics'
  | 'pem'
  | 'secret'

export interface FieldRow extends Group {
  /** The feature level from which the API takes the field. Every new field needs it. */
  readonly since?: number
  /**
   * Shows the field in `schedctl … get` and on the dashboard's detail pages, without a hand-written
   * line. `since` does so too, so this replaces it once every cluster has that level.
   */
  readonly isDetail?: true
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
  /** Marks a limit whose 0 the API reads as unset. schedctl refuses 0, as users may expect a stop. */
  readonly isLimit?: true
  /**
   * For a list: the option by which an update of schedctl adds entries, without dashes. The
   * field also gets `--remove-…` (cli/options/list-edits.ts).
   */
  readonly addedBy?: string
  /** When the option accepts an empty string. By default never: a shell variable may be unset. */
  readonly empty?: 'always' | 'in update'
  /** The enum value that is set by the flag, which then takes no argument, and by a checkbox. */
  readonly sets?: string
  /** The field's name in the dashboard's forms and pages. */
  readonly label?: string
  /** Shown while the form's field is empty: the default, or an example. */
  readonly hint?: string
  /** A sentence below the form's field. */
  readonly note?: string
  /** The section of the form that has the field. By default the field is at the top. */
  readonly section?: Section
  /** The labels of an enum's values, the default first. If absent, the values' names are shown. */
  readonly choices?: Readonly<Record<string, string>>
  /** The reason why no form field is generated for this field. */
  readonly noForm?: string
  /** The hand-written option that sets this field, instead of a generated one. */
  readonly byHand?: string
  /** The reason why only the API and resource files can set this field. */
  readonly notOffered?: string
}
