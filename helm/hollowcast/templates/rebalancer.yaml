{{- if and .Values.kv.enabled .Values.kv.rebalance }}
{{- $kv := merge (dict "role" "kv" "settings" .Values.kv) . }}
{{- $rebalancer := merge (dict "role" "rebalancer") . }}
{{- $pod := .Values.kv.pod | default dict }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "hollowcast.name" . }}-rebalancer
  labels:
    {{- include "hollowcast.labels" $rebalancer | nindent 4 }}
spec:
  # Two of them would make competing plans.
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- include "hollowcast.selector" $rebalancer | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "hollowcast.selector" $rebalancer | fromYaml) (.Values.kv.podLabels | default dict) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "hollowcast.account" $kv | quote }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      {{- with pick $pod "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
        - name: hollowcast
          image: {{ .Values.kv.image | default .Values.image }}
          command: [hollowcast-kv]
          args:
            - rebalance
            - --apply
            - {{ print "--every=" .Values.kv.rebalance.every | quote }}
            {{- with .Values.kv.rebalance.by }}
            - --by={{ . }}
            {{- end }}
            {{- with .Values.kv.rebalance.splitAbove }}
            - --split-above={{ int64 . }}
            {{- end }}
          env:
            {{- include "hollowcast.kvVariables" $rebalancer | fromYamlArray | toYaml | nindent 12 }}
          securityContext:
            runAsGroup: {{ dig "securityContext" "runAsGroup" 65532 $pod | int64 }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 10m, memory: 64Mi }
            limits: { memory: 256Mi }
      {{- /* The certificate of the nodes has the right to administer. */}}
      {{- with include "hollowcast.tlsSecret" $kv }}
          volumeMounts:
            - { name: tls, mountPath: /etc/hollowcast-tls, readOnly: true }
      volumes:
        - name: tls
          secret: { secretName: {{ quote . }} }
      {{- end }}
{{- end }}
