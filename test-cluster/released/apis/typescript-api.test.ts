// Gives the comparison of TypeScript types small changes of each kind. A failure means that it
// would let a break through, or refuse a change that we allow.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeSources } from './planted-sources.ts'
import { listTypeBreaks, loadTypes } from './typescript-api.ts'

/** In a source, `«a→b»` stands for `a` in the release and for `b` today. The rest is its breaks. */
const cases: readonly (readonly [source: string, ...breaks: string[]])[] = [
  ['export interface A { a: string; «→b?: string» }'],
  ['export interface A { a: string; «→b: string» }', 'A.b is new, and must be optional'],
  ['export interface A { a: string; «b?: string→» }', 'A.b is gone'],
  ['export interface A { a«→?»: string }', 'A.a has become optional'],
  ['export interface A { a«?→»: string }', 'A.a is no longer optional'],
  ['export interface A { a: «string→number»[] }', 'A.a was string, and is number'],
  ['export interface A { a: string «→| undefined» }', 'A.a may now be undefined'],
  ['interface B { «→b: 1» }; export type A = { b?: B[] }', 'B.b is new, and must be optional'],
  ['«export→» interface A { a: 1 }; export {}', 'A is no longer exported'],
  ['class A { a = 1 }; export «→type» { A }', 'A is no longer exported'],
  ["export type A = 'a' | 'b' «→| 'c'»"],
  ["export type A = 'a' | 'b' «| 'c'→»", 'A has lost "c"'],
  ["export type A = «→{ is: 'n' } |» { is: 'a'; a: 1 } | { is: 'b'; b: 1 }"],
  ["export type A = { is: 'a' } | { is: 'b'; «b?: 1→» }", 'A.b is gone'],
  ['export interface A<T «→, U»> { a: T }', 'A needs another type argument'],
  ['export type A<T «→extends string»> = { a: T }', 'A was unknown, and is string'],
  ['export interface Ours { a(): void; «→b(): void; steps: { run(): void }» }'],
  [
    'export interface Store { a(): void; «→b(): void» }; export function use(store: Store) {}',
    'Store.b is new, and must be optional',
  ],
  ['export class A { #a = 1; «→b = 1; private c = 1» }; export function use(a: A) {}'],
  ['export class A { «private a = 1; b() {}→» }', 'A.b is gone'],
  ['export class A { constructor(«→a: 1») {} }', 'A needs another argument'],
  ['export function f(a: «string→unknown», «→b = 1») {}'],
  ['export function f(a«?→»: 1) {}', 'f(a) is no longer optional'],
  ['export async function f() { return { a: 1, «b: 1→c: 1» } }', 'f().b is gone'],
  ['export function f(run: (a: 1, «→b: 1») => void) {}'],
  ['export function f(run: () => «unknown→string») {}', 'f(run)() was unknown, and is string'],
  [
    `export interface Context { a(): void }; interface More extends Context { b(): void }
     export type Run<T> = T extends 1 ? never : (context: «Context→More») => T`,
    'More.b is new, and must be optional',
  ],
  [
    `export interface Context { a(): void; «→b(): void» }
     export «interface More extends Context {}→type More = Context»`,
  ],
]

test('each change is reported if it is a break, and only then', (t) => {
  const files = cases.flatMap(([source], at): [string, string][] => [
    [`old-${at}.mts`, source.replaceAll(/«(.*?)→(.*?)»/g, '$1')],
    [`new-${at}.mts`, source.replaceAll(/«(.*?)→(.*?)»/g, '$2')],
  ])
  const folder = writeSources(t, Object.fromEntries(files))
  const paths = files.map(([name]) => join(folder, name))
  const reader = loadTypes(t, paths)
  const found = cases.map(([source], at) => {
    const entry = [join(folder, `old-${at}.mts`), join(folder, `new-${at}.mts`)] as const
    return [source, ...listTypeBreaks(reader, [entry])]
  })
  assert.deepEqual(found, cases)
})
