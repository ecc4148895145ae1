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
      "membership.allow_bootstrap" (and .Values.allowBootstrap (not .Values.restore.name)) -}}
{{- if .Values.tls.enabled -}}
  {{- $_ := set $config "tls.ca_path" (printf "/etc/quorate/tls/%s" (include "quorate.caFile" .)) -}}
  {{- $_ := set $config "auth.required" .Values.auth.required -}}
{{- else -}}
  {{- $_ := set $config "insecure" true -}}
{{- end -}}
{{- with .Values.backup -}}
  {{- if and (or (hasPrefix "/" .repository) (hasPrefix "/" $.Values.restore.repository)) (not .existingClaim) -}}
    {{- fail "the repository is a directory, so backup.existingClaim must name a ReadWriteMany claim" -}}
  {{- end -}}
  {{- if .repository -}}
    {{- $_ := set $config "backup.repository" .repository -}}
    {{- $_ := set $config "backup.interval" .interval -}}
    {{- $_ := set $config "backup.retention" (int .retention) -}}
    {{- $_ := set $config "backup.archive" .archive -}}
    {{- if .encryptionKeySecret -}}
      {{- $_ := set $config "backup.key_file" "/etc/quorate/backup/backup.key" -}}
    {{- end -}}
  {{- else if or .archive (and (not $.Values.restore.repository) (or .credentialsSecret .encryptionKeySecret .existingClaim)) -}}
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

{{/* Not empty if the nodes refuse connections without a client certificate. */}}
{{- define "quorate.clientCertAuth" -}}
{{ if eq (get (include "quorate.config" . | fromYaml) "tls.client_cert_auth" | toString) "true" }}true{{ end }}
{{- end -}}

{{- define "quorate.etcd" -}}
{{ if eq (get (include "quorate.config" . | fromYaml) "etcd.enabled" | toString) "true" }}true{{ end }}
{{- end -}}

{{- define "quorate.caFile" -}}
{{ ternary "ca.crt" "ca.pem" .Values.tls.wildcard }}
{{- end -}}

{{- define "quorate.tlsSecret" -}}
{{ required "tls.secretName must name a Secret with the certificates (see the chart's README.md); to run without encryption and authentication, set tls.enabled to false" .Values.tls.secretName }}
{{- end -}}

{{/* The name of the data volumes. Each restore gets new ones, and Kubernetes rejects a change of this name in an existing release. */}}
{{- define "quorate.claim" -}}
data{{ with .Values.restore.name }}-{{ . }}{{ end }}
{{- end -}}

{{/* The fields that the node's container and the restore's container have in common. */}}
{{- define "quorate.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
env:
  - name: QUORATE_NODE_NAME
    valueFrom:
      fieldRef: {fieldPath: metadata.name}
  - name: QUORATE_ADVERTISE_HOST
    value: $(QUORATE_NODE_NAME).{{ include "quorate.peerDomain" . }}
  - name: CACHE_DIRECTORY
    value: /var/lib/quorate/cache
  {{- if .Values.tls.enabled }}
  - name: QUORATE_TLS_CERT_PATH
    value: /etc/quorate/tls/{{ ternary "tls.crt" "$(QUORATE_NODE_NAME).pem" .Values.tls.wildcard }}
  - name: QUORATE_TLS_KEY_PATH
    value: /etc/quorate/tls/{{ ternary "tls.key" "$(QUORATE_NODE_NAME)-key.pem" .Values.tls.wildcard }}
  {{- end }}
  {{- with .Values.extraEnv }}{{ toYaml . | nindent 2 }}{{ end }}
{{- with .Values.backup.credentialsSecret }}
envFrom:
  - secretRef: {name: {{ quote . }}}
{{- end }}
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: {{ include "quorate.claim" . }}, mountPath: /var/lib/quorate}
  - {name: config, mountPath: /etc/quorate/config, readOnly: true}
  - {name: tmp, mountPath: /tmp}
  {{- if .Values.tls.enabled }}
  - {name: tls, mountPath: /etc/quorate/tls, readOnly: true}
  {{- end }}
  {{- if .Values.backup.encryptionKeySecret }}
  - {name: backup-key, mountPath: /etc/quorate/backup, readOnly: true}
  {{- end }}
  {{- if .Values.backup.existingClaim }}
  - {name: backups, mountPath: /backups}
  {{- end }}
{{- end -}}
