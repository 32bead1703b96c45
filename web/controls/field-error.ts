// An error that belongs to one field of a form. It has its own file so that parsing code can throw
// it without importing the UI.

/** Thrown by a form's `send` for a value that it cannot read. */
export class FieldError extends Error {
  readonly field: string

  constructor(field: string, message: string) {
    super(message)
    this.field = field
  }
}
