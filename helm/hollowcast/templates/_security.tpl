{{/*
The files of a role that come from existing Secrets and ConfigMaps, as a list of volumes. Each is mounted at /etc/NAME.
They are whole volumes, because Kubernetes does not update a subPath in a running pod.
*/}}
{{- define "hollowcast.securityVolumes" -}}
{{- if and .Values.trustConfigMap (ne .role "kv") }}
- { name: hollowcast-trust, configMap: { name: {{ quote .Values.trustConfigMap }}, items: [{ key: trust.toml, path: trust.toml }] } }
{{- end }}
{{- with .settings.signingKeySecret }}
- { name: hollowcast-signing, secret: { secretName: {{ quote . }}, items: [{ key: signing.pem, path: signing.pem }] } }
{{- end }}
{{- with .settings.tokensSecret }}
- { name: hollowcast-tokens, secret: { secretName: {{ quote . }}, items: [{ key: tokens.toml, path: tokens.toml }] } }
{{- end }}
{{- end -}}

{{- define "hollowcast.securityMounts" -}}
{{- range include "hollowcast.securityVolumes" . | fromYamlArray }}
- { name: {{ .name }}, mountPath: /etc/{{ .name }}, readOnly: true }
{{- end }}
{{- end -}}

{{/* Variables instead of keys of the configuration, so that `kubectl exec … hollowcast` has them too. */}}
{{- define "hollowcast.signingVariables" -}}
{{- if and .Values.trustConfigMap (ne .role "kv") }}
- { name: HOLLOWCAST_TRUST, value: /etc/hollowcast-trust/trust.toml }
{{- end }}
{{- if .settings.signingKeySecret }}
- { name: HOLLOWCAST_SIGNING_KEY, value: /etc/hollowcast-signing/signing.pem }
{{- end }}
{{- end -}}

{{/* The table [http] of the readers. */}}
{{- define "hollowcast.readerHttp" -}}
{{- $reader := .Values.reader -}}
{{- $http := dict "listen" "0.0.0.0:8080" -}}
{{- if $reader.tokensSecret -}}{{- $_ := set $http "tokens_file" "/etc/hollowcast-tokens/tokens.toml" -}}{{- end -}}
{{- if $reader.allowAnonymous -}}{{- $_ := set $http "allow_anonymous" true -}}{{- end -}}
{{- if $reader.tlsSecret -}}
{{- $_ := set $http "tls" (dict "certificate" "/etc/hollowcast-tls/tls.crt" "key" "/etc/hollowcast-tls/tls.key") -}}
{{- end -}}
{{- /* What is empty in the values must not turn off the protection that a Secret asks for. */ -}}
{{- $http = merge (deepCopy ($reader.config.http | default dict)) $http -}}
{{- /* Prometheus asks for the address of a pod, which no certificate names, and it has no token. */ -}}
{{- if and (or ($http.tls).certificate $http.tokens_file) (not $http.operations_listen) -}}{{- $_ := set $http "operations_listen" "0.0.0.0:9090" -}}{{- end -}}
{{- if or $http.hosts $http.allow_anonymous -}}
{{- $names := list (include "hollowcast.serviceName" (list . "reader")) -}}
{{- $readers := include "hollowcast.readers" . -}}
{{- $parts := include "hollowcast.serviceName" (list . "parts") -}}
{{- range until (include "hollowcast.partPods" . | int) -}}
{{- $names = append $names (printf "%s-%d.%s" $readers . $parts) -}}
{{- end -}}
{{- $own := list -}}
{{- range $names -}}
{{- $inCluster := printf "%s.%s" . $.Release.Namespace -}}
{{- $own = concat $own (list . $inCluster (print $inCluster ".svc") (print $inCluster ".svc.cluster.local")) -}}
{{- end -}}
{{- $_ := set $http "hosts" (concat ($http.hosts | default list) $own (list .Values.ingress.host) | compact | uniq) -}}
{{- end -}}
{{- toYaml $http -}}
{{- end -}}

{{/*
The values that would open the readers by accident, one in each line. The chart cannot look into `secrets`, but a reader
that finds no token there refuses to start.
*/}}
{{- define "hollowcast.accessProblems" -}}
{{- $http := include "hollowcast.readerHttp" . | fromYaml -}}
{{- $has_token := or $http.tokens_file $http.token_file .Values.reader.secrets -}}
{{- range concat (.Values.env | default list) (.Values.reader.env | default list) -}}
{{- if regexMatch "^HOLLOWCAST_HTTP_TOKEN(S?_FILE)?$" .name -}}{{- $has_token = true -}}{{- end -}}
{{- end -}}
{{- $advice := "set reader.tokensSecret, or name a Secret with HOLLOWCAST_HTTP_TOKEN in reader.secrets" -}}
{{- if and .Values.kv.enabled (or .Values.kv.access.peers .Values.kv.access.clients) }}
{{- if or $http.allow_anonymous (not $has_token) }}
kv.access limits who may read, so the readers need tokens too: {{ $advice }}, and do not set reader.allowAnonymous
{{- end }}
{{- else if not (or $has_token $http.allow_anonymous) }}
everybody who reaches the readers could read all records: {{ $advice }}, or in a trusted network set reader.allowAnonymous=true
{{- end }}
{{- if and .Values.ingress.host (not (or .Values.ingress.tlsSecret .Values.ingress.allowPlaintext)) }}
ingress.tlsSecret is missing, so records and tokens would travel unencrypted: set it, or if something else adds TLS, set ingress.allowPlaintext=true
{{- end }}
{{- end -}}

{{/* The name of the readers' port in their Service: http or https. */}}
{{- define "hollowcast.readerScheme" -}}
{{- if ((include "hollowcast.readerHttp" . | fromYaml).tls).certificate -}}https{{- else -}}http{{- end -}}
{{- end -}}

{{/* Not empty if readers answer probes and Prometheus on a port of their own, which is called operations. */}}
{{- define "hollowcast.hasOperationsPort" -}}
{{- if and .Values.reader.enabled (include "hollowcast.readerHttp" . | fromYaml).operations_listen -}}true{{- end -}}
{{- end -}}
