// Encodes an input to one replica as a single number, for the model checker. life.ts executes it.
//
//   argument (22 bits) | kind (4 bits) | cut (2 bits)
//
// A cut is a crash in the middle of the input: 1 means before its first disk write, 2 before the
// second. Messages sent by then stay in flight, and unwritten data is lost.

export type InputKind =
  | 'deliver'
  | 'campaign'
  | 'tick'
  | 'propose'
  | 'persist'
  | 'crash'
  | 'read'
  | 'change'
  | 'compact'
  | 'snapshot'
  | 'flush'
  | 'recall'
  | 'forget'

const kinds: readonly InputKind[] = [
  'deliver',
  'campaign',
  'tick',
  'propose',
  'persist',
  'crash',
  'read',
  'change',
  'compact',
  'snapshot',
  'flush',
  'recall',
  'forget',
]

const argumentsMax = 2 ** 22
const kindsMax = 2 ** 4
/** An exclusive upper bound for encoded inputs. */
export const inputsMax = 2 ** 28

export interface Input {
  readonly kind: InputKind
  /**
   * The message id for `deliver`, the ordinal for `propose` and `change`, the current commit index
   * for `read`, and the target node for `snapshot`.
   */
  readonly argument: number
  readonly cut: number
}

export function encodeInput(kind: InputKind, argument = 0, cut = 0): number {
  return (cut * kindsMax + kinds.indexOf(kind)) * argumentsMax + argument
}

export function decodeInput(code: number): Input {
  const rest = Math.floor(code / argumentsMax)
  return {
    kind: kinds[rest % kindsMax] as InputKind,
    argument: code % argumentsMax,
    cut: Math.floor(rest / kindsMax),
  }
}
