{{- $name := include "quorate.name" . }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled }}
{{- $live := printf "httpGet: {path: /livez, port: http, scheme: %s}" $scheme }}
{{- /* The kubelet has no client certificate. A node that has halted after a fatal error closes its gRPC port. */}}
{{- if include "quorate.clientCertAuth" . }}{{ $live = "tcpSocket: {port: grpc}" }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-peers
  # The first node cannot become ready before the others are running.
  podManagementPolicy: Parallel
  updateStrategy: {type: {{ .Values.updateStrategy }}}
  selector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "quorate.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "quorate.config" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      # A Service named quorate would define variables such as QUORATE_PORT, which look like settings.
      enableServiceLinks: false
      # On SIGTERM, a leader transfers leadership, finishes its in-flight requests and flushes its state.
      terminationGracePeriodSeconds: 65
      securityContext:
        runAsNonRoot: true
        runAsUser: 7400
        runAsGroup: 7400
        fsGroup: 7400
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.podAntiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "quorate.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "quorate.selector" . | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "quorate.selector" . | nindent 14 }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- with index $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- with .Values.restore.repository }}
      # Only the first pod restores, and the others join it. --once makes every later start skip the restore.
      initContainers:
        - name: restore
          {{- include "quorate.container" $ | nindent 10 }}
          command: [sh, -c, '[ "$QUORATE_NODE_NAME" != {{ $name }}-0 ] || exec quorate "$@"', sh]
          args:
            - backup
            - restore
            - {{ quote . }}
            - --config=/etc/quorate/config/node.yaml
            - --once={{ $.Release.Namespace }}.{{ $name }}.{{ required "restore.name is required, and must differ from that of every earlier restore" $.Values.restore.name }}
            {{- if $.Values.backup.encryptionKeySecret }}
            - --key-file=/etc/quorate/backup/backup.key
            {{- end }}
            {{- range $.Values.restore.options }}
            - {{ quote . }}
            {{- end }}
      {{- end }}
      containers:
        - name: quorate
          {{- include "quorate.container" . | nindent 10 }}
          args: [server, --config, /etc/quorate/config/node.yaml]
          ports:
            - {name: grpc, containerPort: 7400}
            - {name: raft, containerPort: 7401}
            - {name: http, containerPort: 7402}
            {{- if include "quorate.etcd" . }}
            - {name: etcd, containerPort: 2379}
            {{- end }}
          startupProbe:
            {{ $live }}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          # /livez does not depend on other nodes, so the loss of a majority does not restart the survivors.
          livenessProbe:
            {{ $live }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- if include "quorate.clientCertAuth" . }}
            exec:
              command:
                - sh
                - -c
                - >-
                  exec quorate node health --endpoints "$QUORATE_ADVERTISE_HOST:7400" --cacert /etc/quorate/tls/{{ include "quorate.caFile" . }}
                  --tls-cert "$QUORATE_TLS_CERT_PATH" --tls-key "$QUORATE_TLS_KEY_PATH"
            periodSeconds: 10
            timeoutSeconds: 10
            {{- else }}
            httpGet: {path: /readyz, port: http, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
            {{- end }}
            failureThreshold: 2
          lifecycle:
            # Delays SIGTERM until the Service has stopped sending new connections to this pod.
            preStop:
              exec: {command: [sleep, "5"]}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: tmp
          emptyDir: {}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret: {secretName: {{ include "quorate.tlsSecret" . | quote }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.backup.encryptionKeySecret }}
        - name: backup-key
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.backup.existingClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: {{ include "quorate.claim" . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
