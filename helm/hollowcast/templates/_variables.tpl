{{/* The environment variables of a role. Those of all pods replace those of the chart, and those of the role replace both. */}}
{{- define "hollowcast.variables" -}}
{{- $all := concat (include "hollowcast.ownVariables" . | fromYamlArray) (.Values.env | default list) (.settings.env | default list) -}}
{{- if .canary -}}{{- $all = append $all (dict "name" "HOLLOWCAST_RING" "value" "canary") -}}{{- end -}}
{{- $all = include "hollowcast.lastOfEachName" $all | fromYamlArray -}}
{{- /* A variable can only refer to earlier ones, and the address of a node refers to POD_NAME. */ -}}
{{- range $all -}}
{{- if and (eq $.role "kv") (eq .name "POD_NAME") -}}{{- $all = prepend (without $all .) . -}}{{- end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end -}}

{{- define "hollowcast.ownVariables" -}}
- { name: HOLLOWCAST_STATE_DIR, value: /var/lib/hollowcast }
{{- if and (eq .role "reader" "producer" "feed" "agent") (not (.settings.config.state).budget) }}
{{- with include "hollowcast.stateSize" .settings }}
# The other half is for a new version and for temporary files. The file system of an emptyDir is that of the node, so it tells nothing.
- { name: HOLLOWCAST_STATE_BUDGET, value: "{{ div (include "hollowcast.bytes" .) 2 }}" }
{{- end }}
{{- end }}
{{- if and (eq .role "reader" "producer" "feed" "agent") (not (.settings.config.state).limit) }}
{{- $size := include "hollowcast.bytes" (((.settings.state).emptyDir).sizeLimit | default 0 | toString) }}
{{- if ne $size "0" }}
# An emptyDir never reports a full disk: the kubelet evicts the pod instead.
- { name: HOLLOWCAST_STATE_LIMIT, value: "{{ $size }}" }
{{- end }}
{{- end }}
{{- if .settings.packed }}
- { name: HOLLOWCAST_PACKED, value: "true" }
{{- end }}
{{- if eq .role "reader" "agent" }}
# The host decides which shares of a rollout contain a reader. Pods change their names with each deployment.
- { name: HOLLOWCAST_HOST, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
{{- /* A state directory remembers crashes by name, so the name must stay if the directory outlasts the pod. */}}
{{- if not (or (eq .role "agent") (hasKey .settings.config "name") (omit (.settings.state | default dict) "emptyDir" "ephemeral")) }}
# Tells the readers of one node apart in `hollowcast fleet`.
- { name: HOLLOWCAST_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
{{- else }}
# Tells them apart without changing their names.
- { name: HOLLOWCAST_POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
{{- end }}
{{- end }}
{{- if and (eq .role "reader") (eq .settings.kind "StatefulSet") }}
- { name: HOLLOWCAST_PART_ORDINAL, valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } } }
{{- end }}
{{- if and (eq .role "producer" "feed") (not ((.settings.resources).limits).cpu) }}
{{- $request := ((.settings.resources).requests).cpu | default 0 | toString }}
# Without a limit, there would be a thread for each processor of the node, and each thread needs memory.
- { name: RAYON_NUM_THREADS, value: "{{ divf (trimSuffix "m" $request) (ternary 1000 1 (hasSuffix "m" $request)) | ceil | max 4 }}" }
{{- end }}
{{- with .Values.bus }}
- { name: HOLLOWCAST_BUS, value: {{ . | quote }} }
{{- end }}
{{- include "hollowcast.signingVariables" . }}
{{- if eq .role "kv" "feed" }}
{{ include "hollowcast.kvVariables" . }}
{{- end }}
{{- end -}}

{{/* The size of the state volume of a role, as a quantity; empty if only the volume itself knows it. */}}
{{- define "hollowcast.stateSize" -}}
{{- $state := .state | default dict -}}
{{- if $state.ephemeral -}}
{{- dig "volumeClaimTemplate" "spec" "resources" "requests" "storage" "" $state.ephemeral -}}
{{- else if not (omit $state "emptyDir") -}}
{{- $resources := .resources | default dict -}}
{{- coalesce ($state.emptyDir).sizeLimit (get ($resources.requests | default dict) "ephemeral-storage") (get ($resources.limits | default dict) "ephemeral-storage") "" | default "" -}}
{{- end -}}
{{- end -}}

{{/* The bytes of a quantity such as 2Gi, 1.5G or 2e9. */}}
{{- define "hollowcast.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := regexFind "[A-Za-z]*$" . -}}
{{- if not (hasKey $units $unit) -}}{{- fail (printf "\n\n  the size %s of a state volume has an unknown unit: use one such as Mi or Gi\n" .) -}}{{- end -}}
{{- mulf (trimSuffix $unit .) (get $units $unit) | int64 -}}
{{- end -}}
