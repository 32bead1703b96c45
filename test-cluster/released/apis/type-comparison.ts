// Compares a type of a release with today's type in the same place, and lists the changes that
// could stop a program from compiling. Assignability cannot decide this. It accepts an object that
// has lost an optional field, and it refuses a union that has gained a member, which we allow.

import { type Type, TypeFlags } from 'typescript/sync'
import {
  hasDefault,
  isOwnObject,
  isWireMessage,
  type Member,
  nameOf,
  type Overload,
  type TypeReader,
} from './type-reader.ts'

export interface Place {
  /** Names the place in a report, as in `DeadLetter.copies`. */
  readonly path: string
  /** A program either receives values of the type from us, or gives them to us. */
  readonly direction: 'received' | 'given'
  /**
   * True if the path began at an exported type, or leads to a program that calls a handler, as its
   * tests do. An interface that is given only on such paths is one that we implement. One that is
   * given to our functions and methods, such as a store, is implemented by programs.
   */
  readonly mayGainMethods: boolean
}

type Pair<T> = readonly [released: T, today: T]

const absent = TypeFlags.Undefined | TypeFlags.Null

export class TypeComparison {
  readonly breaks: Set<string> = new Set()
  readonly #reader: TypeReader
  readonly #findExport: (name: string) => Type | undefined
  readonly #visited = new Set<string>()

  /** `findExport` returns the type that is exported under a name today. */
  constructor(reader: TypeReader, findExport: (name: string) => Type | undefined) {
    this.#reader = reader
    this.#findExport = findExport
  }

  compare(old: Type | undefined, now: Type | undefined, place: Place): void {
    if (old === undefined || now === undefined || old === now) return
    // A generic type that mentions itself with other arguments has endless instantiations. So its
    // declaration is compared once, and each use only by its arguments.
    const [was, is] = [this.#reader.splitGeneric(old), this.#reader.splitGeneric(now)]
    if (was === undefined || was.name !== is?.name) return this.#compareOnce([old, now], place)
    for (const [at, argument] of was.args.entries()) this.compare(argument, is.args[at], place)
    if (was.declared && is.declared) this.#compareOnce([was.declared, is.declared], place)
  }

  /** A program may name a generic type, or call a generic function, with the released arguments. */
  compareTypeParameters([olds, nows]: Pair<readonly Type[]>, place: Place): void {
    if (nows.length < olds.length) this.#report(place, 'has fewer type parameters')
    for (const [at, now] of nows.entries()) {
      const old = olds[at]
      if ((old === undefined || hasDefault(old)) && !hasDefault(now))
        this.#report(place, 'needs another type argument')
      if (old === undefined) continue
      const bound = { ...place, direction: 'given' } as const
      this.compare(this.#reader.constraintOf(old), this.#reader.constraintOf(now), bound)
    }
  }

  #report({ path }: Place, change: string): void {
    this.breaks.add(`${path} ${change}`)
  }

  #format(type: Type): string {
    return this.#reader.checker.typeToString(type)
  }

  #compareOnce([old, now]: Pair<Type>, outer: Place): void {
    const key = [old.id, now.id, outer.direction, outer.mayGainMethods].join()
    if (old === now || this.#visited.has(key)) return
    // `buf breaking` guards these, and they are more than all our other types together.
    if (isWireMessage(old) && isWireMessage(now) && nameOf(old) === nameOf(now)) return
    const name = nameOf(now) ?? nameOf(old)
    // A type such as `string | undefined` is used in many places, each of which gets its report.
    if (name !== undefined || old.isObjectType()) this.#visited.add(key)
    const place = { ...outer, path: name ?? outer.path }
    if (old.isUnionType() || now.isUnionType()) return this.#compareUnions([old, now], place)
    if (old.isTypeParameter() && now.isTypeParameter()) return
    // A type such as `${Name}Request` is not assignable to its twin, whose `Name` is another one.
    const isPattern = old.isTemplateLiteralType() || old.isStringMappingType()
    if (isPattern && this.#format(old) === this.#format(now)) return
    const [oldParts, newParts] = [this.#reader.listOperands(old), this.#reader.listOperands(now)]
    if (old.flags === now.flags && oldParts.length > 0 && oldParts.length === newParts.length) {
      for (const [at, part] of oldParts.entries()) this.compare(part, newParts[at], place)
    } else if (isOwnObject(old) && isOwnObject(now)) {
      this.#compareObjects([old, now], place)
    } else if (!this.#isAssignable([old, now], place)) {
      this.#report(place, `was ${this.#format(old)}, and is ${this.#format(now)}`)
    }
  }

  #isAssignable([old, now]: Pair<Type>, { direction }: Pick<Place, 'direction'>): boolean {
    const { checker } = this.#reader
    if (direction === 'given') return checker.isTypeAssignableTo(old, now)
    return (old.flags & TypeFlags.Void) !== 0 || checker.isTypeAssignableTo(now, old)
  }

  #compareUnions([old, now]: Pair<Type>, place: Place): void {
    const olds = this.#reader.splitUnion(old)
    const gained = new Set(this.#reader.splitUnion(now))
    for (const member of olds) {
      const twin = this.#reader.findTwin(member, [...gained])
      if (twin !== undefined) {
        gained.delete(twin)
        this.compare(member, twin, place)
        continue
      }
      // A program may compare what it receives with a literal, which must therefore stay.
      const isNeeded = place.direction === 'given' || member.isLiteralType()
      if (isNeeded && !this.#isAssignable([member, now], { direction: 'given' }))
        this.#report(place, `has lost ${this.#format(member)}`)
    }
    if (place.direction === 'given') return
    const choices = olds.filter(({ flags }) => (flags & (absent | TypeFlags.BooleanLiteral)) === 0)
    const wasChoice = choices.length > 1 || choices.some((one) => one.isLiteralType())
    for (const member of gained) {
      const isAllowed = wasChoice && (member.flags & absent) === 0
      if (!isAllowed && !this.#isAssignable([old, member], place))
        this.#report(place, `may now be ${this.#format(member)}`)
    }
  }

  #compareObjects([oldType, newType]: Pair<Type>, place: Place): void {
    const [old, now] = [this.#reader.readObject(oldType), this.#reader.readObject(newType)]
    const isGiven = place.direction === 'given'
    // No program can build an object that has private members, so it gives us one of ours.
    if (isGiven && old.hasPrivateMembers) return
    const isMethods = ({ type }: Member): boolean => this.#reader.isMethodOrMethods(type)
    const mayGrow = (): boolean =>
      place.mayGainMethods &&
      this.#isSameInterface([oldType, newType]) &&
      [...old.members.values()].some(isMethods)
    const mayBeNew = (member: Member): boolean =>
      member.isOptional || (isMethods(member) && mayGrow())
    for (const name of new Set([...old.members.keys(), ...now.members.keys()])) {
      const [was, is] = [old.members.get(name), now.members.get(name)]
      const at = { ...place, path: `${place.path}.${name}` }
      if (is === undefined) this.#report(at, 'is gone')
      else if (was !== undefined) this.#compareMembers([was, is], at)
      else if (isGiven && !mayBeNew(is)) this.#report(at, 'is new, and must be optional')
    }
    for (const { keyType, valueType } of old.indexes) {
      const twin = now.indexes.find((one) => one.keyType === keyType)
      if (twin === undefined) this.#report(place, 'has lost its index signature')
      this.compare(valueType, twin?.valueType, { ...place, path: `${place.path}[]` })
    }
    // Overloads are paired by their order, so a new one goes after those that were released.
    for (const [at, was] of old.overloads.entries()) {
      const is = now.overloads[at]
      if (is === undefined) this.#report(place, 'has lost a signature')
      else this.#compareOverloads([was, is], place)
    }
  }

  /**
   * An interface may gain a method, but a place may not ask for a larger interface instead. A
   * program that has a value of the released interface could no longer pass it there.
   */
  #isSameInterface([old, now]: Pair<Type>): boolean {
    const name = old.getSymbol()?.name ?? ''
    return (this.#findExport(name)?.getSymbol()?.name ?? name) === (now.getSymbol()?.name ?? '')
  }

  #compareMembers([was, is]: Pair<Member>, place: Place): void {
    const isGiven = place.direction === 'given'
    if (was.isOptional === isGiven && is.isOptional !== isGiven)
      this.#report(place, isGiven ? 'is no longer optional' : 'has become optional')
    else this.compare(was.type, is.type, place)
  }

  #compareOverloads([old, now]: Pair<Overload>, place: Place): void {
    const isCalledByProgram = place.direction === 'received'
    const direction = isCalledByProgram ? 'given' : 'received'
    const mayGainMethods = place.mayGainMethods || (isCalledByProgram && old.isCallback)
    // A program's callback may ignore the parameters that it does not know.
    const added = now.parameters.slice(old.parameters.length)
    if (isCalledByProgram && added.some(({ isOptional }) => !isOptional))
      this.#report(place, 'needs another argument')
    this.compareTypeParameters([old.typeParameters, now.typeParameters], place)
    for (const [at, was] of old.parameters.entries()) {
      const is = now.parameters[at]
      const inner = { path: `${place.path}(${was.name})`, direction, mayGainMethods } as const
      if (is === undefined) this.#report(inner, 'is gone')
      else this.#compareMembers([was, is], inner)
    }
    this.compare(old.result, now.result, { ...place, path: `${place.path}()` })
  }
}
