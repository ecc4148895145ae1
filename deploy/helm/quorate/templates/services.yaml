# Gives each pod a host name. The names must resolve before the pods are ready, because no node is ready without a leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}-peers
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "quorate.selector" . | nindent 4 }}
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
    - {name: raft, port: 7401, targetPort: raft}
    - {name: http, port: 7402, targetPort: http}
    {{- if include "quorate.etcd" . }}
    - {name: etcd, port: 2379, targetPort: etcd}
    {{- end }}
---
# Routes clients to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  selector: {{- include "quorate.selector" . | nindent 4 }}
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
    - {name: http, port: 7402, targetPort: http}
    {{- if include "quorate.etcd" . }}
    - {name: etcd, port: 2379, targetPort: etcd}
    {{- end }}
