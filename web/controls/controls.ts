// The building blocks of all pages, in one import. README.md says when to use which.
// Lower-case functions are stateless; capitalized ones are components with state.

export { Action, type ActionProps, Menu } from './action.ts'
export * from './blocks.ts'
export { codeBlock, commandLine, copyButton } from '../elements/copy.ts'
export { Dialog } from '../elements/dialog.ts'
export { icon } from '../elements/icons.ts'
export * from '../elements/inline.ts'
export { type Selection, selectionBar, useSelection } from '../elements/selection.ts'
export { type Column, table } from '../elements/table.ts'
