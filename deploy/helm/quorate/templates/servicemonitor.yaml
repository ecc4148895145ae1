{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "quorate.name" . }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # The alert rules expect the job "quorate".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: http
      path: /metrics
      # Keep the cluster and node labels that the nodes report.
      honorLabels: true
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings:
        # A pod's IP address changes at every restart.
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
        # A node that is down cannot report its cluster.
        - {targetLabel: cluster, replacement: {{ include "quorate.name" . | quote }}}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: {{ include "quorate.serviceHost" . }}
        ca:
          secret: {name: {{ include "quorate.tlsSecret" . | quote }}, key: {{ include "quorate.caFile" . }}}
        {{- if or .Values.auth.required (include "quorate.clientCertAuth" .) .Values.serviceMonitor.clientSecretName }}
        {{- $secret := required "serviceMonitor.clientSecretName is required, because /metrics needs a client certificate" .Values.serviceMonitor.clientSecretName }}
        cert:
          secret: {name: {{ $secret | quote }}, key: tls.crt}
        keySecret: {name: {{ $secret | quote }}, key: tls.key}
        {{- end }}
      {{- end }}
{{- end }}
