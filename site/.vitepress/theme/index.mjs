// Extends the default theme with diagrams, and with tabs that remember the reader's language.

import mermaidUrl from '@mermaid-js/tiny/dist/mermaid.tiny.js?url'
import { onContentUpdated, useData } from 'vitepress'
import DefaultTheme from 'vitepress/theme'
import { h, onMounted, ref, watch } from 'vue'
// oxlint-disable-next-line import/no-unassigned-import
import './style.css'

let mermaidLoaded
let diagramCount = 0

/** Only pages with a diagram download the library. */
function loadMermaid() {
  mermaidLoaded ??= new Promise((onload, onerror) => {
    const script = document.createElement('script')
    document.head.append(Object.assign(script, { src: mermaidUrl, onload, onerror }))
  })
  return mermaidLoaded
}

const Diagram = {
  props: ['source'],
  setup(props) {
    const { isDark } = useData()
    const svg = ref('')
    const draw = async () => {
      await loadMermaid()
      window.mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' })
      const source = decodeURIComponent(props.source)
      svg.value = (await window.mermaid.render(`diagram-${++diagramCount}`, source)).svg
    }
    onMounted(draw)
    watch(isDark, draw)
    return () => h('div', { class: 'diagram', innerHTML: svg.value })
  },
}

const languageKey = 'schedd-language'

function showChosenLanguage() {
  const chosen = localStorage.getItem(languageKey)
  for (const group of document.querySelectorAll('.vp-code-group')) {
    const labels = [...group.querySelectorAll('.tabs label')]
    const index = labels.findIndex((label) => label.textContent === chosen)
    if (index < 0) continue
    labels[index].control.checked = true
    for (const [at, block] of group.querySelectorAll('.blocks > *').entries()) {
      block.classList.toggle('active', at === index)
    }
  }
}

function chooseLanguage({ target }) {
  if (!target.matches('.vp-code-group input')) return
  const [label] = target.labels
  const { top } = label.getBoundingClientRect()
  localStorage.setItem(languageKey, label.textContent)
  showChosenLanguage()
  // The examples above have changed their heights, but this tab should stay under the pointer.
  window.scrollBy(0, label.getBoundingClientRect().top - top)
}

export default {
  extends: DefaultTheme,
  enhanceApp: ({ app }) => void app.component('Diagram', Diagram),
  setup() {
    onMounted(() => document.addEventListener('change', chooseLanguage))
    onContentUpdated(showChosenLanguage)
  },
}
