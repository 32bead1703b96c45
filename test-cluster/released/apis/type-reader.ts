// Answers the questions about a single type that type-comparison.ts asks. The compiler runs in
// another process, so each answer is remembered, and the types of members are fetched together.

import {
  isParameterDeclaration,
  isTypeParameterDeclaration,
  ModifierFlags,
  SyntaxKind,
} from 'typescript/ast'
import {
  type Checker,
  type Symbol as Declared,
  type IndexInfo,
  type Project,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
} from 'typescript/sync'

/** A use of a generic type, such as `Promise<Task>`. */
interface GenericUse {
  readonly name: string
  /** The generic type itself. A tuple has none. */
  readonly declared?: Type
  readonly args: readonly Type[]
}

/** A property of an object, or a parameter of a function. */
export interface Member {
  readonly name: string
  readonly type: Type
  readonly isOptional: boolean
}

export interface Overload {
  readonly typeParameters: readonly Type[]
  readonly parameters: readonly Member[]
  readonly result: Type | undefined
  /** True for a function type, such as that of a handler, and false for a function or method. */
  readonly isCallback: boolean
}

export interface ObjectParts {
  /** The public members by name. */
  readonly members: ReadonlyMap<string, Member>
  readonly hasPrivateMembers: boolean
  readonly indexes: readonly IndexInfo[]
  /** The signatures with which the object is called, or constructed if it is a class. */
  readonly overloads: readonly Overload[]
}

function remember<Answer>(ask: (type: Type) => Answer): (type: Type) => Answer {
  const answers = new Map<Type, Answer>()
  return (type) => {
    if (!answers.has(type)) answers.set(type, ask(type))
    return answers.get(type) as Answer
  }
}

export class TypeReader {
  readonly project: Project
  readonly checker: Checker

  constructor(project: Project) {
    this.project = project
    this.checker = project.checker
  }

  readonly splitUnion = remember((type) => (type.isUnionType() ? type.getTypes() : [type]))

  readonly splitGeneric = remember((type): GenericUse | undefined => {
    const alias = type.getAliasSymbol()
    // A library's alias, such as `Omit`, may do anything with its arguments, so its result counts.
    const args = alias === undefined || isOfLibrary(alias) ? [] : type.getAliasTypeArguments()
    if (alias !== undefined && args.length > 0)
      return { name: alias.name, declared: this.checker.getDeclaredTypeOfSymbol(alias), args }
    if (!type.isTypeReference()) return undefined
    const [declared, use] = [type.getTarget(), { args: this.checker.getTypeArguments(type) }]
    if (!declared.isTupleTypeTarget())
      return { ...use, name: declared.getSymbol()?.name ?? '', declared }
    return { ...use, name: `tuple ${declared.readonly} ${declared.elementFlags.join()}` }
  })

  /** Lists the parts of a type that depends on type parameters, and so has no members yet. */
  readonly listOperands = remember((type): readonly Type[] => {
    if (type.isConditionalType())
      return [type.getCheckType(), type.getExtendsType(), type.getTrueType(), type.getFalseType()]
    if (type.isIndexedAccessType()) {
      const table = type.getObjectType()
      // An index into the table of wire messages is a union of hundreds, which are slow to pair.
      return isWireMessage(table) ? [table] : [table, type.getIndexType()]
    }
    if (type.isIndexType()) return [type.getTarget()]
    if (type.isSubstitutionType()) return [type.getBaseType()]
    const parts = type.isIntersectionType() ? type.getTypes() : []
    return parts.every((part) => part.isObjectType()) ? [] : parts
  })

  readonly readObject = remember((type): ObjectParts => {
    const all = this.checker.getPropertiesOfType(type)
    const members = this.#readMembers(all.filter((one) => !isPrivate(one)))
    const isClass = all.some(({ flags }) => flags & SymbolFlags.Prototype)
    const kind = isClass ? SignatureKind.Construct : SignatureKind.Call
    const signatures = this.checker.getSignaturesOfType(type, kind)
    return {
      members: new Map(members.map((one) => [one.name, one])),
      hasPrivateMembers: members.length < all.length,
      indexes: signatures.length > 0 ? [] : this.checker.getIndexInfosOfType(type),
      overloads: signatures.map((one) => this.#readOverload(one)),
    }
  })

  #readOverload(signature: Signature): Overload {
    return {
      typeParameters: signature.getTypeParameters(),
      parameters: this.#readMembers(signature.getParameters()),
      result: this.checker.getReturnTypeOfSignature(signature),
      isCallback: signature.declaration?.kind === SyntaxKind.FunctionType,
    }
  }

  #readMembers(symbols: readonly Declared[]): Member[] {
    const types = symbols.length === 0 ? [] : this.checker.getTypeOfSymbol(symbols)
    return symbols.map((symbol, at) => ({
      // The compiler ends a name such as `[Symbol.dispose]` with a number of its own.
      name: symbol.name.replace(/@\d+$/, ''),
      type: types[at] as Type,
      isOptional: isOptional(symbol),
    }))
  }

  /** Returns true for a method, and for an object that only groups methods. */
  isMethodOrMethods(type: Type): boolean {
    const isMethod = (one: Type): boolean =>
      isOwnObject(one) && this.readObject(one).overloads.length > 0
    const inner = isOwnObject(type) ? [...this.readObject(type).members.values()] : []
    return isMethod(type) || (inner.length > 0 && inner.every((one) => isMethod(one.type)))
  }

  /** Finds the member of today's union that continues a member of the released one. */
  findTwin(old: Type, candidates: readonly Type[]): Type | undefined {
    if (candidates.includes(old)) return old
    if (old.isLiteralType() || old.isIntrinsicType()) return undefined
    const alike = candidates.filter(
      (one) => one.flags === old.flags || (isOwnObject(one) && isOwnObject(old)),
    )
    const name = nameOf(old)
    const namesakes = alike.filter((one) => name !== undefined && nameOf(one) === name)
    const rate = (one: Type): number => {
      const [ofOld, own] = [this.#listTraits(old), this.#listTraits(one)]
      return own.filter((trait) => ofOld.includes(trait)).length / new Set([...ofOld, ...own]).size
    }
    return (namesakes.length > 0 ? namesakes : alike).toSorted((a, b) => rate(b) - rate(a))[0]
  }

  /** The traits of a type are its name, the names of its members, and the values of its tags. */
  readonly #listTraits = remember((type): readonly string[] => {
    const members = isOwnObject(type) ? [...this.readObject(type).members.values()] : []
    const names = members.map(({ name, type }) => (type.isLiteralType() ? name + type.value : name))
    return [this.checker.typeToString(type), ...names]
  })

  readonly constraintOf = remember((type): Type => {
    const constraint = type.isTypeParameter() && this.checker.getConstraintOfTypeParameter(type)
    return constraint || this.checker.getUnknownType()
  })
}

/** Returns the name of one of our own interfaces, classes or aliases. */
export function nameOf(type: Type): string | undefined {
  const symbol = type.getAliasSymbol() ?? (type.isClassOrInterface() ? type.getSymbol() : undefined)
  return symbol === undefined || isOfLibrary(symbol) ? undefined : symbol.name
}

/** Returns false for primitives and tuples, and for the interfaces and classes of libraries. */
export function isOwnObject(type: Type): boolean {
  if (!type.isTypeReference() && !type.isClassOrInterface())
    return type.isObjectType() || type.isIntersectionType()
  const symbol = type.getSymbol()
  return symbol !== undefined && !isOfLibrary(symbol)
}

/** Returns true for the raw messages of `client.call`, and for the tables that list them. */
export function isWireMessage(type: Type): boolean {
  const declarations = type.isClassOrInterface() ? type.getSymbol()?.declarations : undefined
  return declarations?.[0]?.path.includes('/proto/gen/') === true
}

export function hasDefault(typeParameter: Type): boolean {
  const node = typeParameter.getSymbol()?.declarations[0]?.resolve()
  return node !== undefined && isTypeParameterDeclaration(node) && node.defaultType !== undefined
}

function isOfLibrary({ declarations }: Declared): boolean {
  return declarations.some(({ path }) => path.includes('/node_modules/'))
}

function isOptional({ flags, valueDeclaration }: Declared): boolean {
  const node = flags & SymbolFlags.Variable ? valueDeclaration?.resolve() : undefined
  if (node === undefined || !isParameterDeclaration(node)) return (flags & SymbolFlags.Optional) > 0
  return (node.questionToken ?? node.initializer ?? node.dotDotDotToken) !== undefined
}

function isPrivate({ name, declarations }: Declared): boolean {
  const node = declarations[0]?.resolve()
  const flags = node !== undefined && 'modifierFlags' in node ? Number(node.modifierFlags) : 0
  // The build leaves internal members out of the published types.
  const comment = node?.getSourceFile().text.slice(node.pos, node.getStart()) ?? ''
  const isHidden = (flags & (ModifierFlags.Private | ModifierFlags.Protected)) !== 0
  return name.includes('#') || isHidden || comment.includes('@internal')
}
