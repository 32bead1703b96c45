// This plugin for TypeDoc names each module as users import it, instead of by its source file.

export function load({ converter }) {
  converter.on('resolveBegin', ({ project }) => {
    for (const module of project.children) {
      module.name = module.name
        .replace(/^sdk(\/frameworks)?/, '@schedd/client')
        .replace(/^testkit/, '@schedd/testing')
    }
  })
}
