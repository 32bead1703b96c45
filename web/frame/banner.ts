// Banners on every page: a node that does not answer, a degraded or paused cluster, a paused or
// missing namespace.

import { type ComponentChildren, h } from 'preact'
import { ApiError, apiEvents, get, path } from '../api/api.ts'
import { renderCauses } from '../pages/cluster/causes.ts'
import { resumeCluster } from '../pages/cluster/pause.ts'
import type { Status } from '../pages/cluster/status.ts'
import { callout, loading, page, pauseText, pill } from '../controls/controls.ts'
import { formatEnum } from '../text/format.ts'
import { isOffline, type Live, useEvent, useLive } from '../api/live.ts'
import type { Listing } from '../problems/verdict.ts'
import { linkTo, type Route } from '../browser/route.ts'
import type { PageProps } from '../api/session.ts'
import { clockTime } from '../text/zone.ts'

/** Renders the cluster's state as one word. The state is "ok" only while tasks can start. */
export function health({ value, error }: Live<Status>, route: Route): ComponentChildren {
  if (isOffline(error)) return pill('offline', 'bad')
  if (value?.health === undefined) return null
  const working = formatEnum(value.health, 'CLUSTER_HEALTH')
  const isPaused = value.paused === true && working !== 'unavailable'
  const state = error !== undefined ? 'unavailable' : isPaused ? 'paused' : working
  const href = linkTo(route, { page: 'cluster' })
  // Label the state with "Cluster", because a bare "ok" would suggest that no tasks are failing.
  return h(
    'a',
    { class: 'health', href },
    h('span', { class: 'note' }, 'Cluster'),
    ' ',
    pill(state),
  )
}

/**
 * Renders the banner area. The element exists even when it is empty, because a screen reader
 * announces only changes within an existing live region.
 */
export function banners(
  { value = {}, error }: Live<Status>,
  problems: Listing | undefined,
  props: PageProps,
  more: ComponentChildren,
): ComponentChildren {
  const content = isOffline(error)
    ? renderOfflineBanner(value)
    : renderClusterBanners(value, problems, props)
  return h('div', { class: 'banners', 'aria-live': 'polite' }, content, more)
}

function renderOfflineBanner({
  nodes = [],
  answeringNodeId,
  answerTime,
}: Status): ComponentChildren {
  const since = answerTime && ` This page is from ${clockTime(answerTime, { hasSeconds: true })}.`
  const others = nodes
    .filter(({ nodeId, alive }) => alive === true && nodeId !== answeringNodeId)
    .slice(0, 3)
    .map(({ nodeId, adminAddress }) => {
      const href = `${location.protocol}//${adminAddress}/${location.hash}`
      return h('a', { class: 'button', href }, `Open on node ${nodeId}`)
    })
  const text = [h('strong', null, 'This node does not answer.'), since, ' Retrying …']
  return callout('bad', text, others)
}

function renderClusterBanners(
  status: Status,
  problems: Listing | undefined,
  { route, session }: PageProps,
): ComponentChildren {
  // These two pages list the causes themselves.
  const isListed = route.page === 'overview' || route.page === 'cluster'
  const more = h(
    'a',
    { class: 'button', href: linkTo(route, { page: 'cluster' }) },
    'See the cluster',
  )
  const paused = [
    h('strong', null, 'The cluster is paused: no task starts.'),
    ' Reason: ',
    // The text contains a relative time, which a screen reader would announce after every poll.
    h('span', { 'aria-live': 'off' }, pauseText(status.pause)),
  ]
  return [
    !isListed && status.health !== 'CLUSTER_HEALTH_OK' && renderCauses(problems, more)[0],
    status.paused === true &&
      route.page !== 'overview' &&
      callout('warn', paused, resumeCluster(session)),
  ]
}

/** Renders a namespace's page, below a banner if the namespace is paused. */
export function InNamespace(props: {
  readonly namespace: string
  /**
   * Whether the user may view the cluster's status. Other users get no cluster banner, so this
   * component shows them when the cluster is paused.
   */
  readonly seesCluster: boolean
  /** Whether the page is held back until the namespace is known to exist. */
  readonly waits: boolean
  readonly children?: ComponentChildren
}): ComponentChildren {
  const { namespace, seesCluster, children } = props
  const { value, error, reload } = useLive(
    `namespace state ${namespace}`,
    5_000,
    async (signal) => {
      const at = path`/v1/namespaces/${namespace}`
      try {
        const answer = await get<'GetNamespaceResponse'>(at, {}, signal)
        if (answer.clusterPaused === true && !seesCluster) return 'clusterPaused'
        return answer.namespace?.paused === true ? 'paused' : 'fine'
      } catch (error) {
        if (error instanceof ApiError && error.status === 'NOT_FOUND') return 'missing'
        throw error
      }
    },
  )
  useEvent(apiEvents, 'changed', reload)
  // Wait for the response. For a namespace that does not exist, the page would show zero counts and
  // look healthy.
  if (value === undefined && error === undefined && props.waits) return loading()
  if (value === 'missing') {
    const text = `There is no namespace "${namespace}": choose another one.`
    return page('Not found', null, h('p', { class: 'trouble', role: 'alert' }, text))
  }
  // The null keeps the page at the same child position, so that it keeps its state when the banner
  // appears or disappears.
  if (value === undefined || value === 'fine') return [null, children]
  const text =
    value === 'clusterPaused'
      ? 'The cluster is paused: no task starts.'
      : `The namespace ${namespace} is paused: none of its tasks start.`
  return [h('p', { class: 'warning banner', role: 'status' }, text), children]
}
