// The kinds of exception that exceptions.ts can make.

/** How the SDK shows a message. Its key is the message's name, unless `message` says otherwise. */
export interface View {
  readonly message?: string
  /** The names of its types. With one name for both, a result omits what is unset. */
  readonly input?: string
  readonly output?: string
  /** The part of the input that an update can change. */
  readonly changes?: string
  readonly doc?: string
  /** Errors name its fields without a prefix. */
  readonly isArgument?: true
  /** Its input is checked for names and types, at every depth. */
  readonly isChecked?: true
  /** A result omits what is unset. */
  readonly isSparse?: true
  /** Update masks name its fields one by one. */
  readonly hasPaths?: true
  /** The field that a string in its place stands for. */
  readonly shorthand?: string
  /** A statement that runs before the input is converted. `ONEOF` lists its alternatives. */
  readonly prelude?: string
  /** The order in which errors list the released fields. Others follow. */
  readonly order?: string
  /** By the field's name in camelCase. A string is its name in the SDK. */
  readonly fields?: Readonly<Record<string, Rule | string>>
}

export interface Rule {
  readonly name?: string
  readonly doc?: string
  readonly omit?: boolean | 'input' | 'output'
  /** The key of its view, or of a part of its enum. */
  readonly as?: string
  /** The fields of this message lie among those of its parent. */
  readonly flat?: boolean
  readonly required?: boolean
  /** No update can change it. */
  readonly fixed?: boolean
  /** An omitted enum is sent as the value that it stands for. */
  readonly sendsDefault?: true
  /** A result always has it. */
  readonly always?: true
  /** The result's value in place of an empty string or 0. */
  readonly or?: string
  readonly mask?: string
  readonly type?: string
  readonly check?: string
  /** The conversion of `VALUE`, with the functions of sdk/field-codecs.ts. */
  readonly code?: string
  /** What holds in one direction only. */
  readonly input?: Rule
  readonly output?: Rule
}
