# A Spring Boot application whose instances form the cluster, for Kubernetes 1.30 or later with cert-manager. Set your image below.
# It needs the RaftQueue starter, spring-boot-starter-actuator, a web server on port 8080, and three machines.
#
#   kubectl apply -f application-statefulset.yaml
#   STATEFULSET=app sh rollout.sh                           # waits until all pods are ready
#
# To upgrade, or after any other change to the pod template:
#   kubectl set image statefulset/app app=IMAGE
#   STATEFULSET=app sh rollout.sh
# It replaces one pod at a time, and only while the others are ready.
#
# Each pod keeps its volume, so you can scale to any number from 3 to 16, or to zero and back.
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
# One certificate for any member id, so that further pods need no new one.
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
# For the members: a DNS name for each pod, published before it is ready, because none is ready without a leader.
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
# Keeps a majority up while machines are drained, and during rollout.sh.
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
kind: StatefulSet
metadata:
  name: app
spec:
  serviceName: app-nodes
  # The first three pods vote. Further ones are standbys, up to 16 pods in all.
  replicas: 3
  # No pod is ready without a majority, so they must start together.
  podManagementPolicy: Parallel
  # RollingUpdate ignores the disruption budget, and would stop a ready pod while another is down. Use rollout.sh.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
    spec:
      # Only the pods in RAFTQUEUE_MEMBERS are counted, so that standbys can share their machines, and do not disturb their spread.
      topologySpreadConstraints:
        # Each has a machine of its own. Remove this on a test cluster with fewer machines.
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: app}
            matchExpressions:
              - {key: statefulset.kubernetes.io/pod-name, operator: In, values: [app-0, app-1, app-2]}
        # Each prefers a zone of its own. To require one, set DoNotSchedule and "minDomains: 3".
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: app}
            matchExpressions:
              - {key: statefulset.kubernetes.io/pod-name, operator: In, values: [app-0, app-1, app-2]}
      enableServiceLinks: false
      automountServiceAccountToken: false
      # 5 s for preStop, 28 s for the drain and the handover of the vote, and the rest for the application's own shutdown.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: app
          image: app:1.0.0
          env:
            - name: RAFTQUEUE_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: RAFTQUEUE_RAFTADDRESS, value: "$(RAFTQUEUE_ID).app-nodes:3001"}
            # A new pod cannot listen on its name while DNS still has the address of the previous one.
            - {name: RAFTQUEUE_BINDADDRESS, value: ":3001"}
            - name: RAFTQUEUE_MEMBERS
              value: app-0=app-0.app-nodes:3001,app-1=app-1.app-nodes:3001,app-2=app-2.app-nodes:3001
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
          # Without this probe, a rollout would stop the next pod before the previous one has caught up.
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            # An application with its own ApplicationAvailability bean is ready for a moment when it has started.
            successThreshold: 2
            failureThreshold: 2
          lifecycle:
            # Waits until the service stops routing users to this pod.
            preStop:
              sleep: {seconds: 5}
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
        - name: tls
          secret: {secretName: app-tls, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
