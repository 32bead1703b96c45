// The range of time that a query of the history or the forecast covers.

/** A span includes `fromMs` and excludes `untilMs`. */
export interface Span {
  readonly fromMs: number
  readonly untilMs: number
}
