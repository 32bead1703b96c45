// Moves the wall clock of this thread. gRPC computes deadlines with `new Date()`, so it is not
// enough to replace `Date.now`.

const RealDate = Date

/** Makes the clock run `shiftMs` ahead of the real one. */
export function shiftClock(shiftMs: number): void {
  const now = (): number => RealDate.now() + shiftMs
  function ShiftedDate(...parts: unknown[]): unknown {
    return Reflect.construct(RealDate, parts.length === 0 ? [now()] : parts, new.target)
  }
  Object.setPrototypeOf(
    Object.assign(ShiftedDate, { now, prototype: RealDate.prototype }),
    RealDate,
  )
  globalThis.Date = shiftMs === 0 ? RealDate : (ShiftedDate as unknown as DateConstructor)
}

/** Returns the shift at which the clock would now show `wallMs`. */
export function computeShift(wallMs: number): number {
  return wallMs - RealDate.now()
}
