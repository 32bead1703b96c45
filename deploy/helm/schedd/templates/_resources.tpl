{{/*
Lists those of cpu and memory whose request exceeds their limit in these resources. That happens
when somebody sets a small limit and keeps the default request. Kubernetes accepts such a
StatefulSet, but then refuses each of its pods.
*/}}
{{- define "schedd.excessRequests" -}}
{{- $resources := . | default dict }}
{{- $names := list }}
{{- range $name := list "cpu" "memory" }}
{{- $request := get ($resources.requests | default dict) $name }}
{{- $limit := get ($resources.limits | default dict) $name }}
{{- if and $request $limit }}
{{- if gt (float64 (include "schedd.quantity" $request)) (float64 (include "schedd.quantity" $limit)) }}
{{- $names = append $names $name }}
{{- end }}
{{- end }}
{{- end }}
{{- join " " $names -}}
{{- end -}}

{{/* The resources of a node's containers, with no request above its limit. */}}
{{- define "schedd.resources" -}}
{{- $resources := .Values.resources }}
{{- range $name := include "schedd.excessRequests" $resources | splitList " " | compact }}
{{- $resources = deepCopy $resources }}
{{- $_ := set $resources.requests $name (get $resources.limits $name) }}
{{- end }}
{{- toYaml $resources -}}
{{- end -}}

{{/*
Not empty if the installed StatefulSet lacks a pod because it requests more than its limit. The
cluster cannot become healthy before an upgrade corrects that, so the upgrade check is left out.
The controller creates the missing pod first, and stops no other until that one is ready.
*/}}
{{- define "schedd.arePodsRefused" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "schedd.name" .) }}
{{- $hasExcess := include "schedd.excessRequests" (first .spec.template.spec.containers).resources }}
{{- $isPodMissing := lt (int (dig "status" "replicas" 0 .)) (int .spec.replicas) }}
{{- if and $hasExcess $isPodMissing (not (dig "status" "updatedReplicas" 0 .)) }}true{{ end }}
{{- end }}
{{- end -}}

{{/* Converts a quantity to a number. Kubernetes stores 1.5Gi as 1536Mi, so texts cannot be compared. */}}
{{- define "schedd.quantity" -}}
{{- $units := dict "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 "Ei" 1152921504606846976 -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit | default 1) -}}
{{- end -}}
