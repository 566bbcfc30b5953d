{{/* The number of readers in a StatefulSet. Pod n holds part n modulo the number of parts. */}}
{{- define "hollowcast.partPods" -}}
{{- mul ((.Values.reader.config.part).count | default 0) .Values.reader.replicas -}}
{{- end -}}

{{/* A URL for messages, without its login and its query. */}}
{{- define "hollowcast.withoutSecrets" -}}
{{- regexReplaceAll "[?].*" (regexReplaceAll "://.*@" (. | default "") "://") "" -}}
{{- end -}}

{{/* Refuses values that cannot work, and names all of them at once. */}}
{{- define "hollowcast.check" -}}
{{- $problems := list -}}
{{- if and (hasKey .Values "enabled") (not .Values.enabled) -}}
{{- $problems = append $problems "enabled=false has no effect: name it in the condition of the parent chart's dependency" -}}
{{- end -}}
{{- if and (not .Values.url) (or .Values.reader.enabled .Values.producer.enabled .Values.controller.enabled .Values.kv.feed.enabled) -}}
{{- $problems = append $problems "url is missing: set it to your dataset, such as s3://acme-data/airports" -}}
{{- end -}}
{{- /* The error of a pattern in the schema would quote the value, which may contain a password. */ -}}
{{- if not (regexMatch "^$|^(s3|gs|az|https?)://|^/" (.Values.url | default "")) -}}
{{- $problems = append $problems "url must begin with s3://, gs://, az://, http://, https:// or /" -}}
{{- end -}}
{{- if not (regexMatch "^$|^(nats|tls|kafka)://" (.Values.bus | default "")) -}}
{{- $problems = append $problems "bus must begin with nats://, tls:// or kafka://" -}}
{{- end -}}
{{- if not .Values.image -}}
{{- $problems = append $problems (printf "image is missing: build it with the Dockerfile, and set its name, such as registry.example.com/hollowcast:%s" .Chart.AppVersion) -}}
{{- end -}}
{{- if and (.Values.reader.canary).replicas (eq (.Values.reader.config.ring | default "") "canary") -}}
{{- $problems = append $problems "reader.config.ring makes all readers canaries: remove it, or remove reader.canary.replicas" -}}
{{- end -}}
{{- $part := .Values.reader.config.part | default dict -}}
{{- if eq .Values.reader.kind "StatefulSet" -}}
{{- if not (and $part.count $part.types) -}}
{{- $problems = append $problems "reader.config.part is missing: readers in a StatefulSet hold one partition each, so set its count and its types" -}}
{{- end -}}
{{- if (.Values.reader.canary).replicas -}}
{{- $problems = append $problems "reader.canary cannot be partitioned: remove it, and install a second release with reader.config.ring=canary" -}}
{{- end -}}
{{- else if or $part.count $part.types -}}
{{- $problems = append $problems "reader.config.part needs reader.kind=StatefulSet, in which each pod has the number of its partition" -}}
{{- end -}}
{{- $allowed := and .Values.producer.enabled .Values.producer.config.parts -}}
{{- if and $allowed (gt (int $part.count) (int $allowed)) -}}
{{- $problems = append $problems "producer.config.parts is below reader.config.part.count, so no reader could start: raise it" -}}
{{- end -}}
{{- if .Values.producer.enabled -}}
{{- if not (or .Values.producer.config.source .Values.producer.config.postgres .Values.producer.config.kafka) -}}
{{- $problems = append $problems "producer.config.source is missing: set its files or its command, or set producer.config.postgres or producer.config.kafka" -}}
{{- end -}}
{{- if and (hasSuffix "/*" .Values.url) (not .Values.producer.config.dataset) -}}
{{- $problems = append $problems "producer.config.dataset is missing: url names many datasets, and a producer publishes one" -}}
{{- end -}}
{{- end -}}
{{- if and .Values.controller.enabled (hasSuffix "/*" .Values.url) (not .Values.controller.config.dataset) -}}
{{- $problems = append $problems "controller.config.dataset is missing: url names many datasets, and a controller has one" -}}
{{- end -}}
{{- if (.Values.mirror).enabled -}}
{{- $ends := list (.Values.mirror.from | default .Values.url) (.Values.mirror.to | default .Values.url) -}}
{{- if or (has "" $ends) (not (or .Values.mirror.from .Values.mirror.to)) -}}
{{- $problems = append $problems "mirror.from or mirror.to is missing: each defaults to url, and they must name one dataset in two places" -}}
{{- else if ne (hasSuffix "/*" (first $ends)) (hasSuffix "/*" (last $ends)) -}}
{{- $problems = append $problems "mirror.from and mirror.to must both end in /*, or both name one dataset; each defaults to url" -}}
{{- else if or (regexMatch "^https?://" (first $ends)) (regexMatch "^https?://" (last $ends)) -}}
{{- $problems = append $problems "a mirror can neither list nor write a web server: set mirror.from and mirror.to to the buckets behind it" -}}
{{- end -}}
{{- end -}}
{{- if and (not .Values.trustConfigMap) (or .Values.producer.signingKeySecret .Values.controller.signingKeySecret .Values.kv.feed.signingKeySecret) -}}
{{- $problems = append $problems "trustConfigMap is missing: a writer with a signingKeySecret checks the log before it signs, so it needs the trust file too" -}}
{{- end -}}
{{- if .Values.reader.enabled -}}
{{- $problems = concat $problems (include "hollowcast.replicaProblems" . | splitList "\n" | compact) -}}
{{- $problems = concat $problems (include "hollowcast.accessProblems" . | splitList "\n" | compact) -}}
{{- end -}}
{{- if .Values.kv.enabled -}}
{{- $problems = concat $problems (include "hollowcast.kvProblems" . | splitList "\n" | compact) -}}
{{- end -}}
{{- if $problems -}}{{- fail (printf "\n\n  %s\n" (join "\n  " $problems)) -}}{{- end -}}
{{- end -}}

{{/* Writes a map as TOML: its values, then its maps as tables. JSON's strings, numbers and lists are also those of TOML. */}}
{{- define "hollowcast.toml" -}}
{{- range $key, $value := . }}{{ if not (kindIs "map" $value) }}
{{ $key }} = {{ toJson $value }}
{{- end }}{{ end }}
{{- range $table, $values := . }}{{ if kindIs "map" $values }}

[{{ $table }}]
{{- range $key, $value := $values }}
{{- if and (kindIs "slice" $value) (kindIs "map" (first $value)) }}
{{ $key }} = [
{{- range $value }}
  { {{ include "hollowcast.toml" (omit . "headers") | trim | replace "\n" ", " }}
  {{- with .headers }}, headers = {{ include "hollowcast.headerNames" . }}{{ end }} },
{{- end }}
]
{{- else if kindIs "map" $value }}
{{ $key }} = { {{ include "hollowcast.toml" $value | trim | replace "\n" ", " }} }
{{- else }}
{{ $key }} = {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}{{ end }}
{{- end -}}
