# Three nodes on Kubernetes, with certificates from cert-manager. Build the image from the Dockerfile in this directory.
#
#   queue token ops admin > ops.token                       # writes access.txt
#   kubectl create secret generic raftqueue-access --from-file=access.txt
#   kubectl apply -f statefulset.yaml
#   sh rollout.sh                                           # waits until all pods are ready
#   kubectl get secret raftqueue-tls -o jsonpath='{.data.ca\.crt}' | base64 -d > ca.pem
#
# For the web UI: kubectl port-forward service/raftqueue 3000, then https://localhost:3000 in a browser.
#
# Clients in the same namespace use https://raftqueue:3000 with ca.pem and a token. For other namespaces, add
# raftqueue.NAMESPACE.svc to dnsNames. To add tokens, run "queue token" again, then:
#   kubectl create secret generic raftqueue-access --from-file=access.txt --dry-run=client -o yaml | kubectl apply -f -
#
# To upgrade, or after any other change to the pod template:
#   kubectl set image statefulset/raftqueue node=IMAGE
#   sh rollout.sh
# It replaces one pod at a time, and only while the others are ready. The leader transfers leadership before it stops.
#
# To use your own CA, set its issuer in the last Certificate and remove the resources above it.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: raftqueue-root
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: raftqueue-ca
spec:
  isCA: true
  commonName: raftqueue-ca
  secretName: raftqueue-ca
  duration: 87600h
  # By default a renewal replaces the key, and certificates that it signed before would no longer be trusted.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: raftqueue-root}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: raftqueue-ca
spec:
  ca: {secretName: raftqueue-ca}
---
# One certificate for all three nodes. They reload it without a restart.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: raftqueue
spec:
  secretName: raftqueue-tls
  issuerRef: {name: raftqueue-ca}
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  usages: [server auth, client auth]
  uris:
    - urn:raftqueue:shop:raftqueue-0
    - urn:raftqueue:shop:raftqueue-1
    - urn:raftqueue:shop:raftqueue-2
  dnsNames:
    - raftqueue
    - raftqueue-0.raftqueue-nodes
    - raftqueue-1.raftqueue-nodes
    - raftqueue-2.raftqueue-nodes
    - localhost # for kubectl port-forward
---
# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: raftqueue
spec:
  selector: {app: raftqueue}
  ports:
    - {name: https, port: 3000, targetPort: https}
---
# For the nodes: a DNS name for each pod, published before it is ready because bootstrap needs all of them.
apiVersion: v1
kind: Service
metadata:
  name: raftqueue-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: raftqueue}
  ports:
    - {name: https, port: 3000, targetPort: https}
    - {name: raft, port: 3001, targetPort: raft}
---
# Keeps a majority up while machines are drained, and during rollout.sh.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: raftqueue
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: raftqueue}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftqueue
spec:
  serviceName: raftqueue-nodes
  replicas: 3
  # No pod is ready without a majority, so they must start together.
  podManagementPolicy: Parallel
  # RollingUpdate ignores the disruption budget, and would stop a ready pod while another is down. Use rollout.sh.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {app: raftqueue}
  template:
    metadata:
      labels: {app: raftqueue}
    spec:
      # One pod per machine. Remove this on a test cluster with fewer machines.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: raftqueue}
      # Each pod prefers a zone of its own. To require one, set DoNotSchedule and "minDomains: 3".
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: raftqueue}
      # Otherwise Kubernetes adds variables such as RAFTQUEUE_PORT, which look like flags.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # Covers preStop, and the 25 s of a node that hands over its vote (RAFTQUEUE_VOTERS).
      terminationGracePeriodSeconds: 35
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: node
          image: raftqueue:0.9.0
          env:
            - name: RAFTQUEUE_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: RAFTQUEUE_MEMBERS
              value: raftqueue-0=raftqueue-0.raftqueue-nodes:3001,raftqueue-1=raftqueue-1.raftqueue-nodes:3001,raftqueue-2=raftqueue-2.raftqueue-nodes:3001
            - name: RAFTQUEUE_DIR
              value: /data/node
            - name: RAFTQUEUE_TLS
              value: /tls
            - name: RAFTQUEUE_ACCESS
              value: /access/access.txt
          ports:
            - {name: https, containerPort: 3000}
            - {name: raft, containerPort: 3001}
          # Allows up to ten minutes for a node with a long log to start.
          startupProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            # Waits until the service stops routing clients to this pod.
            preStop:
              exec: {command: [sleep, "5"]}
          # The heap gets half of the memory: see the Dockerfile.
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: access, mountPath: /access, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tls
          secret: {secretName: raftqueue-tls, defaultMode: 0440}
        - name: access
          secret: {secretName: raftqueue-access, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
