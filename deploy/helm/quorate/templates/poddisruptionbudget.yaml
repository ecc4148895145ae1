apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  # Also with five nodes, so that the cluster tolerates a failure during maintenance.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
