# A three-node Messenger cluster, created in the namespace that you apply it to. See docs/operating/kubernetes.md.
#
# Each pod's name identifies its node: messenger-0.messenger and so on. The pods listed in cluster.nodes create the cluster, and
# additional pods join it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: messenger
  labels: { app: messenger }
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: messenger
  labels: { app: messenger }
data:
  node.toml: |
    [node]
    data_dir = "/var/lib/messenger"

    [cluster]
    id = "c3a1f04e5b7d4926a8e0d1b2c3f4a5e6"   # generate your own: openssl rand -hex 16
    bootstrap = true
    replication = 3
    # For nodes in several regions (see docs/operating/regions.md): the longest round trip between two nodes, and the zones for leaders.
    #round_trip_ms = 150
    #leader_zones = ["0"]
    nodes = [
        { id = 1, zone = "0", client_addr = "messenger-0.messenger:7401", peer_addr = "messenger-0.messenger:7501", admin_addr = "messenger-0.messenger:7601" },
        { id = 2, zone = "1", client_addr = "messenger-1.messenger:7401", peer_addr = "messenger-1.messenger:7501", admin_addr = "messenger-1.messenger:7601" },
        { id = 3, zone = "2", client_addr = "messenger-2.messenger:7401", peer_addr = "messenger-2.messenger:7501", admin_addr = "messenger-2.messenger:7601" },
    ]

    [auth]
    keys = "/etc/messenger/keys.json"
    operators = "/etc/messenger-keys/operators.json"

    [accounts]
    registration = "invitation"   # or "open", or "closed"

    # Passkeys need the domain at which users open the client. If it changes, all passkeys stop working.
    # [accounts.two_factor]
    # rp_id = "chat.example"
    # required = "admins"         # who must use a second factor: "none", "admins" or "everyone"

    # Photos and files. Set your bucket; its credentials are in the messenger-store Secret.
    [media]
    place = "s3://BUCKET/files"

    # Required for address verification and password resets by email. Add smtp-password to the messenger-keys Secret.
    # [mail]
    # from = "Example Chat <chat@example.org>"
    # host = "smtp.example.org"
    # user = "chat"
    # password_file = "/etc/messenger-keys/smtp-password"

    # The addresses of the TLS proxies in front of the nodes. With this set, rate limits and the audit log use the real client address.
    # A trusted host can claim any client address, so do not list a network that contains other pods, unless the NetworkPolicy below
    # allows only the proxies to reach the client port.
    # [proxies]
    # trusted = ["10.1.2.3"]

    # Each pod mounts only its own certificate.
    [tls.peer]
    ca = "/etc/messenger-tls/ca.pem"
    cert = "/etc/messenger-tls/node.pem"
    key = "/etc/messenger-tls/node.key"
    [tls.admin]
    cert = "/etc/messenger-tls/node.pem"
    key = "/etc/messenger-tls/node.key"

    # Daily backups. See docs/operating/kubernetes.md.
    # [backup]
    # place = "s3://BUCKET/messenger"
    # operator = "/etc/messenger-keys/backups"
    # files = true

    [log]
    format = "json"
  keys.json: |
    {
      "issuer": "https://login.example",
      "audience": "messenger",
      "keys": [{ "kid": "2026-01", "algorithm": "HS256", "secret_file": "/etc/messenger-keys/hs256" }],
      "encryption_keys": [{ "secret_file": "/etc/messenger-keys/encryption-key" }]
    }
---
# Headless Service for peers. Each pod has a DNS name even before it is ready, because nodes need each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: messenger
  labels: { app: messenger }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: messenger }
  ports:
    - { name: client, port: 7401 }
    - { name: peer, port: 7501 }
    - { name: admin, port: 7601 }
---
# Service for clients, backed by the ready nodes. Put a TLS proxy in front of it.
apiVersion: v1
kind: Service
metadata:
  name: messenger-client
  labels: { app: messenger }
spec:
  selector: { app: messenger }
  ports:
    - { name: client, port: 80, targetPort: client }
---
# Allows one eviction at a time, by rollout.sh or a machine drain: a shard with three replicas stays available with two. A pod that
# is not ready can be evicted only while all other pods are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: messenger
  labels: { app: messenger }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: messenger }
---
# Allows traffic between nodes, admin traffic from pods labelled messenger-operator, and client traffic from anywhere.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: messenger
  labels: { app: messenger }
spec:
  podSelector:
    matchLabels: { app: messenger }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: client }
    - ports:
        - { port: peer }
        - { port: admin }
      from:
        - podSelector:
            matchLabels: { app: messenger }
    - ports:
        - { port: admin }
      from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { messenger-operator: "true" }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: messenger
  labels: { app: messenger }
spec:
  serviceName: messenger
  replicas: 3
  # Start all pods at once. A node becomes ready only when a majority is running, so OrderedReady would wait forever for the first
  # pod, both at the first start and whenever all pods are down.
  podManagementPolicy: Parallel
  # rollout.sh replaces the pods after a change. With Parallel, RollingUpdate checks only the pods that it has already replaced. It
  # could stop a healthy pod while a lower-numbered pod is not ready, and the cluster would lose quorum.
  updateStrategy:
    type: OnDelete
  minReadySeconds: 10
  # A volume holds a node's data. Delete it manually after the node has been removed from the cluster.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels: { app: messenger }
  template:
    metadata:
      labels: { app: messenger }
    spec:
      serviceAccountName: messenger
      automountServiceAccountToken: false
      # Otherwise Kubernetes injects MESSENGER_* service variables, which are not valid settings.
      enableServiceLinks: false
      # A drain takes up to about 20 s.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: messenger }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: messenger }
      containers:
        - name: messenger
          image: messenger   # replace with your image name and tag
          args: ["serve", "--config", "/etc/messenger/node.toml"]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: MESSENGER_HOST, value: "$(POD_NAME).messenger" }
            # Use "::" if pods have IPv6 addresses.
            - { name: MESSENGER_LISTEN_IP, value: "0.0.0.0" }
            # For a pod that is not in cluster.nodes: its zone, and the nodes that it tries in order to join at its first start.
            - { name: MESSENGER_ZONE, value: "$(POD_NAME)" }
            - { name: MESSENGER_JOIN, value: "https://messenger-0.messenger:7601,https://messenger-1.messenger:7601" }
            - { name: MESSENGER_CA, value: /etc/messenger-tls/ca.pem }
            - { name: MESSENGER_HEALTH, value: "https://$(POD_NAME).messenger:7601" }
            # This credential can only add nodes.
            - { name: MESSENGER_CREDENTIAL_FILE, value: /etc/messenger-keys/join }
          # For [media] and [backup]: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, and AWS_ENDPOINT for a store other than
          # AWS. Optional, because the service account may have an IAM role instead.
          envFrom:
            - secretRef: { name: messenger-store, optional: true }
          ports:
            - { name: client, containerPort: 7401 }
            - { name: peer, containerPort: 7501 }
            - { name: admin, containerPort: 7601 }
          startupProbe:
            httpGet: { path: /livez, port: admin, scheme: HTTPS }
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: admin, scheme: HTTPS }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: client }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 1
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 4Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/messenger }
            - { name: config, mountPath: /etc/messenger, readOnly: true }
            - { name: keys, mountPath: /etc/messenger-keys, readOnly: true }
            - { name: tls, mountPath: /etc/messenger-tls/ca.pem, subPath: ca.pem, readOnly: true }
            - { name: tls, mountPath: /etc/messenger-tls/node.pem, subPathExpr: $(POD_NAME).pem, readOnly: true }
            - { name: tls, mountPath: /etc/messenger-tls/node.key, subPathExpr: $(POD_NAME).key, readOnly: true }
      volumes:
        - name: config
          configMap: { name: messenger }
        - name: keys
          secret: { secretName: messenger-keys, defaultMode: 0440 }
        - name: tls
          secret: { secretName: messenger-tls, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: { app: messenger }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 50Gi }
