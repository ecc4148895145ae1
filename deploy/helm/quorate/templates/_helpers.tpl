{{/* The name of the StatefulSet. The limit leaves room for the suffix of its revision label. */}}
{{- define "quorate.name" -}}
{{- $name := ternary .Release.Name (printf "%s-quorate" .Release.Name) (contains "quorate" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]*$" $name) -}}
  {{- fail "the release name must start with a letter and must not contain dots, because it names the Services" -}}
{{- end -}}
{{- $name | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{/* The domain of the pods' host names. */}}
{{- define "quorate.peerDomain" -}}
{{ include "quorate.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "quorate.serviceHost" -}}
{{ include "quorate.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}

{{/* The configuration file of all nodes. Each node gets its name, address and certificate from environment variables. */}}
{{- define "quorate.config" -}}
{{- $name := include "quorate.name" . -}}
{{- $members := list -}}
{{- range until (int .Values.replicas) -}}
  {{- $members = append $members (printf "%s-%d=%s-%d.%s:7400" $name . $name . (include "quorate.peerDomain" $)) -}}
{{- end -}}
{{- $hosts := list $name (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s.svc" $name .Release.Namespace) (include "quorate.serviceHost" .) -}}
{{- $config := dict
      "cluster" $name
      "node.data_dir" "/var/lib/quorate/data"
      "listen.host" "0.0.0.0"
      "members" $members
      "membership.allow_bootstrap" .Values.allowBootstrap -}}
{{- if .Values.tls.enabled -}}
  {{- $_ := set $config "tls.ca_path" (printf "/etc/quorate/tls/%s" (include "quorate.caFile" .)) -}}
  {{- $_ := set $config "auth.required" .Values.auth.required -}}
{{- else -}}
  {{- $_ := set $config "insecure" true -}}
{{- end -}}
{{- with .Values.backup -}}
  {{- if and (hasPrefix "/" .repository) (not .existingClaim) -}}
    {{- fail "backup.repository is a directory, so backup.existingClaim must name a ReadWriteMany claim" -}}
  {{- end -}}
  {{- if .repository -}}
    {{- $_ := set $config "backup.repository" .repository -}}
    {{- $_ := set $config "backup.interval" .interval -}}
    {{- $_ := set $config "backup.retention" (int .retention) -}}
    {{- $_ := set $config "backup.archive" .archive -}}
    {{- if .encryptionKeySecret -}}
      {{- $_ := set $config "backup.key_file" "/etc/quorate/backup/backup.key" -}}
    {{- end -}}
  {{- else if or .archive .credentialsSecret .encryptionKeySecret .existingClaim -}}
    {{- fail "backup.repository is required by the other backup values; without it, no backups are created" -}}
  {{- end -}}
{{- end -}}
{{- include "quorate.setAll" (list $config "" .Values.config) -}}
{{- $extraHosts := get $config "listen.http_allowed_hosts" | default list -}}
{{- if kindIs "string" $extraHosts }}{{ $extraHosts = splitList "," $extraHosts }}{{ end -}}
{{- $_ := set $config "listen.http_allowed_hosts" (concat $hosts $extraHosts) -}}
{{- toYaml $config -}}
{{- end -}}

{{/* Takes a dictionary, a key prefix and nested settings, and stores the settings in the dictionary under dotted keys. */}}
{{- define "quorate.setAll" -}}
{{- $config := index . 0 -}}
{{- $prefix := index . 1 -}}
{{- range $key, $value := index . 2 -}}
  {{- if kindIs "map" $value -}}
    {{- include "quorate.setAll" (list $config (printf "%s%s." $prefix $key) $value) -}}
  {{- else -}}
    {{- $_ := set $config (print $prefix $key) $value -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "quorate.caFile" -}}
{{ ternary "ca.crt" "ca.pem" .Values.tls.wildcard }}
{{- end -}}

{{- define "quorate.tlsSecret" -}}
{{ required "tls.secretName must name a Secret with the certificates (see the chart's README.md); to run without encryption and authentication, set tls.enabled to false" .Values.tls.secretName }}
{{- end -}}
