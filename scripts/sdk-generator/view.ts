// The settings with which exceptions.ts customizes the generated SDK code. A View applies to a
// whole proto message, and a Rule to one of its fields.

/**
 * Describes how the SDK presents a message. A view applies to the message that its key in `views`
 * names, unless `message` names another.
 */
export interface View {
  readonly message?: string
  /** The names of the input and result types. If they are the same, results omit unset fields. */
  readonly input?: string
  readonly output?: string
  /** The name of an additional type with only the input fields that an update can change. */
  readonly changes?: string
  readonly doc?: string
  /** The input is a top-level argument, so errors name its fields without a path prefix. */
  readonly isArgument?: true
  /** The names and types of the input's fields are checked at run time, including nested ones. */
  readonly isChecked?: true
  /** Only the names of the input's fields are checked, including nested ones (names.ts). */
  readonly hasNames?: true
  /** A function of sdk/base/zero-limits.ts that extends the check of the whole input. */
  readonly checkedBy?: string
  /** Results omit unset fields instead of setting them to undefined. */
  readonly isSparse?: true
  /** Update masks name this message's fields individually. */
  readonly hasPaths?: true
  /** Callers may pass a string instead of the object, which then sets the field with this name. */
  readonly shorthand?: string
  /**
   * A statement that runs before the input is converted. `ONEOF` in it is replaced by the list of
   * the message's oneof fields.
   */
  readonly prelude?: string
  /**
   * Field names, separated by spaces, in the order in which error messages list them. Other fields
   * follow.
   */
  readonly order?: string
  /** The rules for fields, keyed by their names in camelCase. A string just renames the field. */
  readonly fields?: Readonly<Record<string, Rule | string>>
}

export interface Rule {
  readonly name?: string
  readonly doc?: string
  readonly omit?: boolean | 'input' | 'output'
  /** The key of the view to use for a message field, or the name of the type for an enum field. */
  readonly as?: string
  /** The fields of this nested message appear directly in the parent's type. */
  readonly flat?: boolean
  readonly required?: boolean
  /** Updates cannot change this field. */
  readonly fixed?: boolean
  /** An omitted enum is sent as its default value instead of UNSPECIFIED. */
  readonly sendsDefault?: true
  /** The field is never undefined in a result. */
  readonly always?: true
  /**
   * The member is optional in a result, because programs build that released type without it. A
   * field that is newer than its message gets this by itself (late-fields.ts).
   */
  readonly optional?: true
  /**
   * One release lacked this optional member, and another declared it as required. So the SDK
   * returns a subtype, such as `ReturnedDeadLetter`, in which programs read it without a check.
   */
  readonly returned?: true
  /** An expression that replaces an empty string or 0 in a result. */
  readonly or?: string
  readonly mask?: string
  readonly type?: string
  readonly check?: string
  /** A custom conversion, in which `VALUE` is the field. It may use sdk/base/field-codecs.ts. */
  readonly code?: string
  /** Overrides that apply only to the input, or only to the result. */
  readonly input?: Rule
  readonly output?: Rule
}
