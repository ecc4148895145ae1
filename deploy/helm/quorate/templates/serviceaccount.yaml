apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.serviceAccount.annotations | nindent 4 }}
automountServiceAccountToken: false
