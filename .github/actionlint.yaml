self-hosted-runner:
  labels: [cgroup-v1, debian-12]
