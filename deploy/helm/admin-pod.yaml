# A pod from which to run the CLI as the administrator. See quorate/README.md.
apiVersion: v1
kind: Pod
metadata:
  name: quorate-admin
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    fsGroup: 7400
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: cli
      image: quorate:1.0.0-rc.3
      command: [sleep, infinity]
      env:
        # Unlike the Service, the pods' names also work while no node is ready.
        - name: QUORATE_ENDPOINTS
          value: quorate-0.quorate-peers.db.svc.cluster.local:7400,quorate-1.quorate-peers.db.svc.cluster.local:7400,quorate-2.quorate-peers.db.svc.cluster.local:7400
        - {name: QUORATE_CACERT, value: /etc/quorate/tls/ca.pem}
        - {name: QUORATE_CLIENT_CERT, value: /etc/quorate/tls/admin.pem}
        - {name: QUORATE_CLIENT_KEY, value: /etc/quorate/tls/admin-key.pem}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: tls, mountPath: /etc/quorate/tls, readOnly: true}
  volumes:
    - name: tls
      secret: {secretName: quorate-admin, defaultMode: 0440}
