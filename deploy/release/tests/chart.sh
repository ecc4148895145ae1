# shellcheck shell=bash source=deploy/release/tests/lib.sh
# Installs the chart in a real kube-apiserver. There is no kubelet, so this script starts each pod's process itself, with the
# arguments, environment, ConfigMap and Secrets that the API server has stored.
source "$(dirname "$0")/lib.sh"

chart=$project/deploy/helm/quorate
domain=quorate-peers.db.svc.cluster.local
export KUBECONFIG=$work/kubeconfig HELM_CACHE_HOME=$work/helm KUBECACHEDIR=$work/kube-cache
create_hosts 5

step "starting kube-apiserver"
openssl genrsa -out accounts.key 2048
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
etcd --data-dir etcd &>etcd.log &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir kube --token-auth-file tokens.csv --advertise-address 10.0.0.254 \
  --service-account-issuer https://kubernetes.default.svc --service-account-key-file accounts.key \
  --service-account-signing-key-file accounts.key --service-cluster-ip-range 10.96.0.0/16 &>kube-apiserver.log &
{
  kubectl config set-cluster test --server https://10.0.0.254:6443 --certificate-authority "$work/kube/apiserver.crt"
  kubectl config set-credentials admin --token "$token"
  kubectl config set-context test --cluster test --user admin --namespace db
  kubectl config use-context test
} >/dev/null
await kubectl get --raw /readyz
kubectl create namespace db
kubectl label namespace db pod-security.kubernetes.io/{enforce,warn}=restricted

step "invalid values are rejected"
render() { helm template quorate "$chart" --namespace db "$@"; }
prints 'tls.secretName must name a Secret' render
prints replicas render --set tls.enabled=false,replicas=4
prints replicaCount render --set tls.enabled=false,replicaCount=5
prints existingClaim render --set tls.enabled=false,backup.repository=/backups
prints "release name" helm template my.db "$chart" --set tls.enabled=false
prints restore.name render --set tls.enabled=false,restore.repository=s3://bucket/a
prints clientSecretName render --set tls.secretName=tls,serviceMonitor.enabled=true
prints clientSecretName render --set tls.secretName=tls,serviceMonitor.enabled=true,auth.required=false,config.tls.client_cert_auth=true

step "every variant passes the restricted profile"
# This stands in for the Prometheus Operator's definition, so the ServiceMonitor's fields are not validated.
kubectl apply -f - <<'END'
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {plural: servicemonitors, kind: ServiceMonitor}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
END
await kubectl get servicemonitors
for values in \
  tls.enabled=false,podAntiAffinity=preferred,serviceMonitor.enabled=true \
  tls.secretName=tls,config.tls.client_cert_auth=true,config.etcd.enabled=true \
  tls.secretName=tls,replicas=5,serviceMonitor.enabled=true,serviceMonitor.clientSecretName=prometheus,serviceMonitor.labels.release=a \
  'tls.secretName=tls,restore.name=a,restore.repository=s3://bucket/a,restore.options={--detached},backup.credentialsSecret=s3' \
  tls.secretName=tls,backup.repository=s3://bucket/a,backup.credentialsSecret=s3,persistence.storageClassName=fast,priorityClassName=high \
  'tls.secretName=tls,nodeSelector.disk=ssd,tolerations[0].operator=Exists,imagePullSecrets[0].name=a,extraEnv[0].name=A,podAnnotations.a=b'; do
  render --set "$values" | kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f - >/dev/null
done

step "installing the chart as its README describes"
for pod in quorate-{0..4}; do quorate certs create --dir tls --node "$pod=$pod.$domain,quorate.db.svc.cluster.local" >/dev/null; done
# shellcheck disable=SC2046 # each file is an option
kubectl create secret generic quorate-tls --from-file=tls/ca.pem $(printf ' --from-file=%s' tls/quorate-*.pem)
cat >shared-machine.yaml <<'END'
config: {preset: ci, memory: {budget: 1GiB}, listen: {http_allowed_hosts: [db.example.com]}}
extraEnv: [{name: QUORATE_JVM_OPTS, value: "-XX:TieredStopAtLevel=1"}]
END
kubectl create secret generic backup-key --from-literal="backup.key=$(openssl rand -hex 32)"
helm install quorate "$chart" --set tls.secretName=quorate-tls --values shared-machine.yaml \
  --set backup.repository=/backups/repository,backup.existingClaim=backups,backup.encryptionKeySecret=backup-key
pod_spec() { kubectl get statefulset quorate -o json | jq .spec.template.spec; }

step "the API server admits a pod of the StatefulSet"
pod_spec | jq '{apiVersion: "v1", kind: "Pod", metadata: {name: "quorate-0"}, spec: (.volumes += [{name: "data", emptyDir: {}}])}' |
  kubectl create --dry-run=server --warnings-as-errors -f -
kubectl create serviceaccount default
kubectl create --dry-run=server --warnings-as-errors -f "$chart/../admin-pod.yaml"

for n in 0 1 2 3 4; do echo "10.0.0.$((n + 1)) quorate-$n.$domain"; done >hosts
echo "10.0.0.1 quorate.db.svc.cluster.local" >>hosts
echo "127.0.0.1 localhost $(hostname)" >>hosts
mount --bind hosts /etc/hosts
use_administrator "$work/tls" "quorate-0.$domain:7400,quorate-1.$domain:7400,quorate-2.$domain:7400"
install -d -o 7400 backups

# Writes the keys of the ConfigMap or Secret of volume $1 to the directory $2.
project_volume() {
  local object key
  object=$(jq -r --arg name "$1" '.volumes[] | select(.name == $name)
    | if .secret then "secret/" + .secret.secretName elif .configMap then "configmap/" + .configMap.name else "" end' pod.json)
  [ -n "$object" ] || return 0
  kubectl get "$object" -o json | jq 'if .kind == "Secret" then .data | map_values(@base64d) else .data end' >volume.json
  for key in $(jq -r 'keys[]' volume.json); do
    jq -j --arg key "$key" '.[$key]' volume.json | install -m 440 -g 7400 /dev/stdin "$2/$key"
  done
}

# Starts pod quorate-$1 as user 7400 on a read-only root, after its init container. Its volumes persist across restarts.
start_pod() {
  local name=quorate-$1 root=$work/quorate-$1 volume path arguments variables run
  pod_spec >pod.json
  if [ ! -d "$root" ]; then
    cp -al "$target/roots/minimal" "$root" && cp -al "$tree/bin" "$tree/lib" "$root/usr/"
    rm -f "$root/etc/hosts" && cp hosts "$root/etc/hosts"
    jq -r '.containers[0].volumeMounts[].mountPath' pod.json | xargs -I PATH mkdir -p "$root/PATH"
    mount --bind -o ro "$root" "$root" && mount -t proc none "$root/proc" && mount --bind /dev "$root/dev"
  fi
  while read -r volume path; do
    [ "$volume" = backups ] || volume=$name-volumes/$volume
    install -d -m 2775 -g 7400 "$volume"
    project_volume "${volume#*/}" "$volume"
    ! mountpoint --quiet "$root$path" || umount "$root$path"
    mount --bind "$volume" "$root$path"
  done < <(jq -r '.containers[0].volumeMounts[] | .name + " " + .mountPath' pod.json)
  mapfile -t variables < <(jq -r --arg pod "$name" \
    '.containers[0].env[] | .name + "=" + (.value // $pod | sub("\\$\\(QUORATE_NODE_NAME\\)"; $pod))' pod.json)
  run=(env -i "PATH=$PATH" "${variables[@]}" nsenter --net="/run/netns/h$(($1 + 1))" chroot --userspec=7400:7400 "$root")
  mapfile -t arguments < <(jq -r '.initContainers[0] // empty | (.command + .args)[]' pod.json)
  [ ${#arguments[@]} = 0 ] || "${run[@]}" "${arguments[@]}" &>"$name-init.log"
  mapfile -t arguments < <(jq -r '.containers[0].args[]' pod.json)
  "${run[@]}" /usr/bin/quorate "${arguments[@]}" &>>"$name.log" &
  pids[$1]=$!
}

stop_pod() { kill -TERM "${pids[$1]}" && { wait "${pids[$1]}" || [ $? = 143 ]; }; }

# Sends probe $2 to pod $1 as a kubelet does: to the pod's address, without credentials, and without verifying the certificate.
probe() {
  curl --silent --fail --insecure --max-time 5 "$(jq -r --arg probe "$2" --arg host "10.0.0.$(($1 + 1))" '.containers[0]
    | .[$probe].httpGet as $get | "\($get.scheme)://\($host):\(.ports[] | select(.name == $get.port).containerPort)\($get.path)"' pod.json)"
}

step "a single pod is live but not ready"
start_pod 0
await probe 0 startupProbe
probe 0 livenessProbe >/dev/null
fails probe 0 readinessProbe

step "three pods form a cluster and create a backup"
start_pod 1 && start_pod 2
for n in 0 1 2; do await probe $n readinessProbe; done
quorate kv put greeting hello --endpoints quorate.db.svc.cluster.local:7400
await quorate status --check
curl --silent --fail-with-body --cacert tls/ca.pem --cert tls/admin.pem --key tls/admin-key.pem --connect-to ::10.0.0.1: \
  -H 'Content-Type: application/json' -d '{"initialize": true}' https://quorate.db.svc.cluster.local:7402/v1/backups
fails grep 'has the permissions' quorate-0.log
await quorate backup verify backups/repository --key-file quorate-0-volumes/backup-key/backup.key

step "a leader transfers leadership before it stops"
leader=$(quorate status -o json | jq -r .leader)
stop_pod "${leader#quorate-}"
prints " stop +$leader was stopped" quorate leader history --limit 1
start_pod "${leader#quorate-}"
await quorate status --check

step "an upgrade grows the cluster to five nodes"
helm upgrade quorate "$chart" --reuse-values --set replicas=5,allowBootstrap=false >/dev/null
start_pod 3 && start_pod 4
for n in 4 3; do await probe $n readinessProbe; done
order=$(restart_order | grep -o '[012]$')
for n in $order; do
  stop_pod "$n" && start_pod "$n"
  await probe "$n" readinessProbe
done
await quorate status --check
await prints '2 more voters may fail' quorate status
prints '^hello$' quorate kv get greeting
quorate status

step "a new release restores the archive into new volumes"
helm upgrade quorate "$chart" --reuse-values --set backup.archive=true >/dev/null
for n in 0 1 2 3 4; do stop_pod $n; done
for n in 0 1 2; do start_pod $n; done
await quorate kv put archived yes
await prints 'archive: recovery point' quorate status
leader=$(quorate status -o json | jq -r .leader)
stop_pod "${leader#quorate-}"
for n in 0 1 2; do [ "quorate-$n" = "$leader" ] || stop_pod $n; done
restore=replicas=3,allowBootstrap=true,restore.name=first,restore.repository=/backups/repository
prints Forbidden helm upgrade quorate "$chart" --reuse-values --set $restore
helm get values quorate -o yaml >values.yaml
helm uninstall quorate
helm install quorate "$chart" --values values.yaml --set $restore
for n in 2 1 0; do start_pod $n; done
prints '^Restored ' cat quorate-0-init.log
await prints '1 more voter may fail.*archive: recovery point|archive: recovery point.*1 more voter may fail' quorate status
prints '^yes$' quorate kv get archived

step "a pod does not restore again, with or without its volume"
quorate kv put greeting restored
stop_pod 0 && start_pod 0
prints 'already belongs to a node' cat quorate-0-init.log
stop_pod 0
find quorate-0-volumes/data-first -mindepth 1 -delete
start_pod 0
prints 'has already run' cat quorate-0-init.log
await prints '^restored$' quorate kv get greeting --endpoints "quorate-0.$domain:7400"

step "a new release uses a wildcard certificate"
for n in 0 1 2; do stop_pod $n; done
helm uninstall quorate
find quorate-?-volumes -mindepth 2 -delete
openssl req -x509 -CA tls/ca.pem -CAkey tls/ca-key.pem -days 1 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc \
  -keyout tls.key -out tls.crt -subj /O=prod/OU=quorate-pods -addext "subjectAltName=DNS:*.$domain,DNS:quorate.db.svc.cluster.local" \
  -addext extendedKeyUsage=serverAuth,clientAuth -addext basicConstraints=CA:FALSE
kubectl create secret generic wildcard --from-file=tls.crt --from-file=tls.key --from-file=ca.crt=tls/ca.pem
helm install quorate "$chart" --set tls.secretName=wildcard,tls.wildcard=true --values shared-machine.yaml >/dev/null
for n in 0 1 2; do start_pod $n; done
await quorate status --check
quorate kv put greeting hello --if-absent
