{{- with .Values.networkPolicy }}
{{- if .enabled }}
{{- $roles := dict "key" "app.kubernetes.io/component" "operator" "In" "values" (list "kv" "feed") }}
{{- if $.Values.kv.rebalance }}
{{- $_ := set $roles "values" (append $roles.values "rebalancer") }}
{{- end }}
{{- $cluster := dict "podSelector" (dict "matchLabels" (include "hollowcast.selector" $ | fromYaml) "matchExpressions" (list $roles)) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "hollowcast.sharedName" $ }}
  labels:
    {{- include "hollowcast.labels" $ | nindent 4 }}
spec:
  podSelector:
    {{- include "hollowcast.allPods" $ | nindent 4 }}
  policyTypes: [Ingress{{ if .to }}, Egress{{ end }}]
  ingress:
    {{- if $.Values.kv.enabled }}
    - ports: [{ port: kv }]
      from: [{{ toJson $cluster }}]
    {{- end }}
    - ports: [{ port: http }{{ if include "hollowcast.hasOperationsPort" $ }}, { port: operations }{{ end }}{{ if $.Values.kv.enabled }}, { port: kv }{{ end }}]
      {{- with .from }}
      from:
        {{- toYaml . | nindent 8 }}
        {{- if $.Values.reader.enabled }}
        - podSelector: { matchLabels: {{ include "hollowcast.testSelector" $ | fromYaml | toJson }} }
        {{- end }}
      {{- end }}
  {{- with .to }}
  egress:
    # Names of the store and the bus.
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- if $.Values.kv.enabled }}
    - ports: [{ port: 7400 }]
      to: [{{ toJson $cluster }}]
    {{- end }}
    - to:
        {{- toYaml . | nindent 8 }}
  {{- end }}
{{- end }}
{{- end }}
