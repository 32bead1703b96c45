// The buttons that pause and resume the whole cluster.

import { type ComponentChildren, h } from 'preact'
import { invoke, post } from '#web/api/api'
import { Action } from '#web/controls/controls'
import { FormButton, type Values } from '#web/controls/form'
import { schedctl } from '#web/text/schedctl'
import type { Session } from '#web/api/session'

export function resumeCluster(session: Session): ComponentChildren {
  if (!session.mayCall('ClusterService/ResumeCluster')) return null
  const act = invoke('/v1/cluster:resume', 'Waiting tasks start over the next few seconds.')
  return h(Action, { label: 'Resume cluster', act, command: schedctl('cluster resume') })
}

export function pauseCluster(session: Session): ComponentChildren {
  if (!session.mayCall('ClusterService/PauseCluster')) return null
  const reasonOf = ({ reason = '' }: Values): string => reason.trim() || 'on the dashboard'
  const send = async (values: Values, requestId: string): Promise<string> => {
    const request = { reason: reasonOf(values), requestId }
    const { unheardNodeIds = [] } = await post<'PauseClusterResponse'>('/v1/cluster:pause', request)
    return unheardNodeIds.length === 0
      ? 'Cluster paused.'
      : `Node ${unheardNodeIds.join(', ')} did not confirm the pause.`
  }
  return h(FormButton, {
    label: 'Pause cluster',
    isDangerous: true,
    form: {
      title: 'Pause cluster',
      button: 'Pause cluster',
      isDangerous: true,
      intro:
        'No task will start, on any node or in any namespace, until the cluster is resumed. New ' +
        'tasks are accepted and wait; attempts in flight continue.',
      fields: [{ name: 'reason', label: 'Reason', help: 'Everybody sees it on every page.' }],
      command: (values) => schedctl('cluster pause', [], { reason: reasonOf(values) }),
      send,
    },
  })
}
