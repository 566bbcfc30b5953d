{{- include "hollowcast.check" . }}
{{- if .Values.reader.enabled }}
{{- $defaults := dict "datasets" (list .Values.url) "ready" (dict "all_datasets" true) "log" (dict "format" "json") }}
{{- $settings := deepCopy .Values.reader }}
{{- $http := include "hollowcast.readerHttp" . | fromYaml }}
{{- $_ := set $settings.config "http" (omit $http "allow_anonymous") }}
{{- /* Old and new pods share the file during an upgrade or a rollback, but each restarts with its own variables. */}}
{{- if $http.allow_anonymous }}
{{- $_ := set $settings "env" (prepend ($settings.env | default list) (dict "name" "HOLLOWCAST_HTTP_ALLOW_ANONYMOUS" "value" "true")) }}
{{- end }}
{{- $reader := merge (dict "role" "reader" "settings" $settings "command" "serve" "file" "serve.toml" "port" 8080 "defaults" $defaults) . }}
{{- $is_daemon := eq .Values.reader.kind "DaemonSet" }}
{{- $has_parts := eq .Values.reader.kind "StatefulSet" }}
{{- $replicas := include "hollowcast.readerReplicas" . }}
{{- $canaries := (.Values.reader.canary).replicas }}
{{- include "hollowcast.surroundings" $reader }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "hollowcast.serviceName" (list . "reader") }}
  labels:
    {{- include "hollowcast.labels" $reader | nindent 4 }}
spec:
  selector:
    {{- /* No label of its own, which running readers would lack during an upgrade. */}}
    {{- $selector := include "hollowcast.selector" $reader | fromYaml }}
    {{- if $canaries }}{{ $selector = omit $selector "app.kubernetes.io/name" }}{{ end }}
    {{- toYaml $selector | nindent 4 }}
  ports:
    {{- if eq (include "hollowcast.readerScheme" .) "https" }}
    - { name: https, port: 443, targetPort: http, appProtocol: https }
    {{- else }}
    - { name: http, port: 80, targetPort: http }
    {{- end }}
  {{- if $is_daemon }}
  # Pods ask the reader of their own node.
  internalTrafficPolicy: Local
  {{- end }}
{{- if $has_parts }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "hollowcast.serviceName" (list . "parts") }}
  labels:
    {{- include "hollowcast.labels" $reader | nindent 4 }}
spec:
  # Gives each pod a name of its own, as long as it is ready.
  clusterIP: None
  selector:
    {{- include "hollowcast.selector" $reader | nindent 4 }}
  ports:
    - { name: {{ include "hollowcast.readerScheme" . }}, port: 8080, targetPort: http }
{{- end }}
---
apiVersion: apps/v1
kind: {{ .Values.reader.kind }}
metadata:
  name: {{ include "hollowcast.readers" . }}
  labels:
    {{- include "hollowcast.labels" $reader | nindent 4 }}
  {{- if not (or $replicas $is_daemon) }}
  annotations:
    # Tells the next upgrade that this manifest has no count.
    hollowcast/replicas: autoscaled
  {{- end }}
spec:
  {{- if $has_parts }}
  serviceName: {{ include "hollowcast.serviceName" (list . "parts") }}
  replicas: {{ include "hollowcast.partPods" . }}
  # All parts load at once. Upgrades still replace the pods one by one.
  podManagementPolicy: Parallel
  {{- else if $is_daemon }}
  # A pod goes only when its successor has the data.
  updateStrategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  {{- else }}
  # A pod goes only when its successor has the data.
  strategy:
    rollingUpdate: { maxSurge: 25%, maxUnavailable: 0 }
  {{- with $replicas }}
  replicas: {{ . }}
  {{- end }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "hollowcast.selector" $reader | nindent 6 }}
  template:
    {{- include "hollowcast.podTemplate" $reader | nindent 4 }}
{{- if $canaries }}
{{- $canary := merge (dict "canary" true) $reader }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "hollowcast.name" . }}-canary
  labels:
    {{- include "hollowcast.labels" $canary | nindent 4 }}
spec:
  strategy:
    rollingUpdate: { maxSurge: 25%, maxUnavailable: 0 }
  replicas: {{ $canaries }}
  selector:
    matchLabels:
      {{- include "hollowcast.selector" $canary | nindent 6 }}
  template:
    {{- include "hollowcast.podTemplate" $canary | nindent 4 }}
{{- end }}
{{- end }}
