# The number of nodes: 3 tolerates one failure, and 5 tolerates two. See README.md before you reduce it.
replicas: 3

image:
  # There is no public image. Build deploy/Containerfile, and push it to your registry.
  repository: quorate
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# With OnDelete, you restart the pods after an upgrade; see README.md. With RollingUpdate, Kubernetes does, but it may
# stop a pod while another one is down, and the cluster then loses its majority.
updateStrategy: OnDelete

# Set this to false once the cluster is running. Nodes that lose their volumes then never bootstrap a new, empty cluster.
allowBootstrap: true

tls:
  # If false, there is neither encryption nor authentication, and any pod that can reach the nodes can read and write all data.
  enabled: true
  # The Secret with the certificates. Nodes load a renewed certificate without a restart.
  secretName: ""
  # If false, the Secret has the files of `quorate certs create`: ca.pem, and POD.pem and POD-key.pem for each pod.
  # If true, it has one wildcard certificate, with the keys that cert-manager uses: ca.crt, tls.crt and tls.key.
  wildcard: false

auth:
  # Whether every request needs a client certificate or a token. Applies only with TLS.
  required: true

# Additional settings, such as `preset: wan`. See docs/reference/configuration.md.
config: {}

# The node sizes its heap and caches from the memory limit, which must be at least 512Mi.
# Do not set a CPU limit, because a throttled leader misses heartbeats.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

persistence:
  size: 20Gi
  # Defaults to the cluster's default class. Every write waits for an fsync, so choose a class with low latency.
  storageClassName: ""

backup:
  # Either s3://BUCKET/PREFIX, or /backups if existingClaim is set. If empty, no backups are scheduled.
  repository: ""
  interval: 1d
  retention: 7
  # Whether to archive the log continuously, for point-in-time restore.
  archive: false
  # A Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION.
  credentialsSecret: ""
  # A Secret whose key backup.key holds the encryption key as 64 hexadecimal digits.
  encryptionKeySecret: ""
  # A ReadWriteMany claim, which every pod mounts at /backups.
  existingClaim: ""

# Starts a new release from a backup repository; see README.md. It uses the Secrets and the claim under backup.
restore:
  # A name that no earlier restore has used. It is part of the volumes' names, so keep it for the life of the release.
  name: ""
  # The repository to restore from. The restore must be able to write to it.
  repository: ""
  # Options of `quorate backup restore`, such as --cluster-id=1b2c3d4e or --at=2026-12-31T18:00Z.
  options: []

serviceMonitor:
  # Requires the Prometheus Operator.
  enabled: false
  interval: 15s
  labels: {}
  # A Secret with tls.crt and tls.key of a user who may read the cluster's status. Required if auth.required is true.
  clientSecretName: ""

serviceAccount:
  # For example, the annotation that gives the pods an IAM role for backups.
  annotations: {}

# required puts each node on its own machine. preferred allows them to share one, so that one failure can stop the cluster.
podAntiAffinity: required
clusterDomain: cluster.local
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
# For example, QUORATE_JVM_OPTS.
extraEnv: []
