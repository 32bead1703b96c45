{{/* Ends an upgrade that the running cluster would not survive, before anything is changed. */}}
{{- define "schedd.refusals" -}}
{{- $name := include "schedd.name" . }}
{{- with lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $cluster := (index .data "node-1.yaml" | fromYaml).cluster }}
{{- $size := len $cluster.nodes }}
{{- if ne $size (int $.Values.replicas) }}
{{- fail (printf "replicas: this cluster has %d nodes, and the chart cannot resize it; set replicas=%d" $size $size) }}
{{- end }}
{{- if ne (toString $cluster.name) ($.Values.cluster.name | default $.Release.Name) }}
{{- fail (printf "cluster.name: the volumes belong to a cluster of another name; set cluster.name=%s" $cluster.name) }}
{{- end }}
{{- if ne (int $cluster.shards) (int $.Values.cluster.shards) }}
{{- fail (printf "cluster.shards: is fixed for the life of a cluster; set cluster.shards=%d" (int $cluster.shards)) }}
{{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $claim := (first .spec.volumeClaimTemplates).spec }}
{{- $size := $claim.resources.requests.storage }}
{{- if ne (include "schedd.quantity" $size) (include "schedd.quantity" $.Values.storage.size) }}
{{- fail (printf "storage.size: Kubernetes cannot change it in a StatefulSet; set storage.size=%s. To grow the volumes, raise the size of each claim data-%s-N, run \"kubectl delete statefulset %s --cascade=orphan\", and upgrade with the new size" $size $name $name) }}
{{- end }}
{{- if ne ($claim.storageClassName | default "") $.Values.storage.className }}
{{- fail (printf "storage.className: the volumes keep their class; set storage.className=%s" ($claim.storageClassName | default "")) }}
{{- end }}
{{- $ready := int (dig "status" "readyReplicas" 0 .) }}
{{- if and $.Values.upgradeCheck.enabled (lt $ready (int .spec.replicas)) (not (include "schedd.arePodsRefused" $)) }}
{{- fail (printf "only %d of %d pods are ready, and the upgrade would stop another one. Repair them first, or roll back; upgradeCheck.enabled=false upgrades anyway" $ready (int .spec.replicas)) }}
{{- end }}
{{- end }}
{{- end -}}
