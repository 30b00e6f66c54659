# A Spring Boot application whose instances form the cluster, for Kubernetes 1.30 or later with cert-manager. Set your image below.
# It needs the RaftQueue starter, spring-boot-starter-actuator, and a web server on port 8080.
#
# A lost majority means lost data here, because a volume is deleted with its pod. Prefer application-statefulset.yaml.
#
# The pods only join a cluster. To create it, run one more pod until the others are ready:
#
#   kubectl apply -f application-deployment.yaml
#   spec=$(kubectl get deployment app -o jsonpath='{.spec.template.spec}')
#   printf '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"app-bootstrap","labels":{"app":"app"}},"spec":%s}' "$spec" |
#     kubectl set env --local -f - -o json RAFTQUEUE_BOOTSTRAP=true | kubectl create -f -
#   kubectl rollout status deployment/app && kubectl delete pod app-bootstrap
#
# To upgrade, run "kubectl set image deployment/app app=IMAGE".
#
# Keep at least three pods running, and never delete several at once. While there is no leader, delete no pod and do not scale down
# before you have kept the volumes: see "A Deployment" in the manual's scaling.md.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: app-root
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: app-ca
spec:
  isCA: true
  commonName: app-ca
  secretName: app-ca
  duration: 87600h
  # By default a renewal replaces the key, and certificates that it signed before would no longer be trusted.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: app-root}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: app-ca
spec:
  ca: {secretName: app-ca}
---
# One certificate for any member id, because the names of the pods change.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: app
spec:
  secretName: app-tls
  issuerRef: {name: app-ca}
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  usages: [server auth, client auth]
  uris: ["urn:raftqueue:app:*"]
---
# For the application's users: any pod that is ready.
apiVersion: v1
kind: Service
metadata:
  name: app
spec:
  selector: {app: app}
  ports:
    - {name: http, port: 8080, targetPort: http}
---
# For the members: one DNS name for all pods. It includes those that are not ready, because none is ready without a leader.
apiVersion: v1
kind: Service
metadata:
  name: app-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: app}
  ports:
    - {name: raft, port: 3001, targetPort: raft}
---
# While machines are drained, the next pod is evicted only after the successor of the previous one is ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: app
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: app}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
spec:
  # A cluster has at most 16 members, including the pods that are starting or stopping.
  replicas: 3
  # Stops the old pods this far apart. If one is killed, its vote is replaced before the next one stops.
  minReadySeconds: 15
  # An old pod stops only after a new one is ready to take its vote.
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
    spec:
      # The pods of one version are spread evenly, and a new pod prefers a free machine. Requiring one would block a rollout that has none.
      # Pods that share a machine may both vote, so run more machines than pods.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {app: app}
        # Any constraint turns off the scheduler's default spread over zones. This one is a preference, like that for a free machine, so
        # keep a spare machine in each zone. To require the spread, set DoNotSchedule; every machine then needs a zone label.
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {app: app}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: app}
      enableServiceLinks: false
      automountServiceAccountToken: false
      # 45 s for preStop, 28 s for the drain and the handover of the vote, and the rest for the application's own shutdown.
      terminationGracePeriodSeconds: 100
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: app
          image: app:1.0.0
          env:
            - name: RAFTQUEUE_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            # With IPv6, write "[$(POD_IP)]:3001".
            - {name: RAFTQUEUE_RAFTADDRESS, value: "$(POD_IP):3001"}
            - {name: RAFTQUEUE_JOIN, value: "app-nodes:3001"}
            - {name: RAFTQUEUE_VOTERS, value: "3"}
            - {name: RAFTQUEUE_DIRECTORY, value: /data/queue}
            - {name: RAFTQUEUE_SSLBUNDLE, value: queue}
            - {name: SPRING_SSL_BUNDLE_PEM_QUEUE_TRUSTSTORE_CERTIFICATE, value: "file:/tls/ca.crt"}
            - {name: SPRING_SSL_BUNDLE_PEM_QUEUE_KEYSTORE_CERTIFICATE, value: "file:/tls/tls.crt"}
            - {name: SPRING_SSL_BUNDLE_PEM_QUEUE_KEYSTORE_PRIVATEKEY, value: "file:/tls/tls.key"}
            - {name: SPRING_SSL_BUNDLE_PEM_QUEUE_RELOADONUPDATE, value: "true"}
            - {name: JAVA_TOOL_OPTIONS, value: "-XX:MaxRAMPercentage=50"}
          ports:
            - {name: http, containerPort: 8080}
            - {name: raft, containerPort: 3001}
          # Allows up to ten minutes for a node with a long log to start.
          startupProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Without this probe, a rollout would stop the old pods before the new ones have copied the messages.
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            # An application with its own ApplicationAvailability bean is ready for a moment when it has started.
            successThreshold: 2
            failureThreshold: 2
          lifecycle:
            # An evicted pod keeps voting while its successor starts. Its vote may be the deciding one, because the disruption budget
            # counts the pod of a failed machine as ready for up to 50 s. If your pods need longer, raise this and the grace period.
            preStop:
              sleep: {seconds: 45}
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
            - {name: tmp, mountPath: /tmp}
      volumes:
        # Outlasts restarts of the container. With an emptyDir, a growing backlog could get all pods evicted at once.
        - name: data
          ephemeral:
            volumeClaimTemplate:
              spec:
                accessModes: [ReadWriteOnce]
                resources:
                  requests: {storage: 20Gi}
        - name: tls
          secret: {secretName: app-tls, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
