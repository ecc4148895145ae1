apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
data:
  node.yaml: |
    {{- include "quorate.config" . | nindent 4 }}
