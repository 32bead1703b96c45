// Generates sdk/generated/names.ts, which lists the fields of inputs for `checkOptions`.

import { allMembers, type Member, nestedShape, type Shape } from './model.ts'
import { isMessage } from './values.ts'

const nameList = ({ key }: Shape): string =>
  `${key.replace(/^./, (first) => first.toLowerCase())}Fields`

/** Returns a declaration for each of the shapes, in which nested shapes must come first. */
export function generateNames(shapes: readonly Shape[]): string[] {
  const describe = (member: Member): string => {
    const shape = isMessage(member) && (member.as || !member.type) ? nestedShape(member) : undefined
    return `${member.name}: ${shape ? `nested(${nameList(shape)})` : 'elsewhere'}`
  }
  return shapes.map((shape) => {
    const members = allMembers(shape, 'input')
    const fields = [...members.map(describe), ...listResultNames(shape, members)]
    const head = `${shape.hasNames ? 'export ' : ''}const ${nameList(shape)}`
    return `${head}: Fields<${shape.input}> & Names = {\n${fields.join()}}`
  })
}

/** Lists what only a result has. The SDK's results name their kind as the message's oneof does. */
function listResultNames(shape: Shape, inputs: readonly Member[]): string[] {
  if (shape.type.name.endsWith('Request')) return []
  const kinds = shape.type.oneofsArray.filter(({ name }) => name === 'kind')
  return [...allMembers(shape, 'output'), ...kinds]
    .filter(({ name }) => !inputs.some((input) => input.name === name))
    .map(({ name }) => `${name}: ofResult`)
}
