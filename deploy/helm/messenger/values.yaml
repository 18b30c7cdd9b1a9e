# See docs/operating/kubernetes.md. Resources are named after the release, which is written as NAME below.
# A parent chart can use `enabled` as the condition of its dependency.

# Required: the host name at which users open Messenger. Passkeys stop working if it changes.
host: ""

# S3-compatible storage for photos and files.
bucket:
  name: "" # required
  prefix: files
  region: ""
  endpoint: "" # for a service other than Amazon S3
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Omit it if the service account has an IAM role.
  existingSecret: ""

image:
  repository: "" # required
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

# The number of nodes, from 3 to 64. If you lower it, a hook first drains and removes the surplus nodes.
replicas: 3
scaling:
  # The time limit of that hook. Pass a matching --timeout to Helm.
  timeoutSeconds: 3600
  # Reject `kubectl scale` and other changes that bypass the hook. This takes effect on Kubernetes 1.30 or newer, and requires
  # permission to create a ValidatingAdmissionPolicy, which is cluster-scoped.
  admissionPolicy: true

# OnDelete: run rollout.sh after an upgrade. RollingUpdate: Kubernetes replaces the pods, but it can stop a healthy pod while
# another is down, which makes shards unavailable until one of them returns.
updateStrategy: OnDelete
rollout:
  # An image with sh, awk and kubectl. If set, a hook runs rollout.sh after every upgrade, rollback or GitOps sync.
  image: ""
  # The time limit of that hook. Pass a matching --timeout to Helm.
  timeoutSeconds: 3600

# 32 hexadecimal digits that never change. Generated unless you provide the keys or restore a backup.
clusterId: ""
# Which of the pods 0, 1 and 2 have lost their original volume and must join as new nodes. Never remove an entry.
replacedPods: []

keys:
  # A Secret with hs256, encryption-key, operators.json, operator, join and prometheus. Default: generate NAME-keys.
  existingSecret: ""

# The certificate of the peer and admin ports. Default: generate NAME-ca and NAME-peer-tls.
peerTls:
  existingSecret: "" # a Secret with ca.crt, tls.crt and tls.key
  issuerRef: {} # a cert-manager issuer of a private CA: name, and optionally kind and group

# Sections of node.toml, merged over the chart's settings. See docs/operating/configuration.md.
config:
  accounts:
    registration: invitation
    # ldap: see docs/operating/organization/ldap.md, and list the Secret with its files in `extraSecrets`
    # two_factor: { origins: ["android:apk-key-hash:HASH"], android_packages: [com.example.chat] } # see docs/apps/two-factor.md
  log:
    format: json
  # proxies: { trusted: [10.244.0.0/16] } # or proxy_protocol; see docs/operating/rate-limits.md

# The contents of keys.json. See docs/apps/tokens.md.
tokens:
  issuer: messenger
  audience: messenger
  keys:
    - { kid: "2026-01", algorithm: HS256, secret_file: /etc/messenger-keys/hs256 }
  encryption_keys:
    - { secret_file: /etc/messenger-keys/encryption-key }

# Additional Secrets that `config` refers to. Each is mounted at /etc/messenger-secrets/SECRET.
extraSecrets: []
extraEnv: []
# Additional volumes of the nodes, and their mounts.
extraVolumes: []
extraVolumeMounts: []
# Use "::" if pods have IPv6 addresses.
listenIp: 0.0.0.0

# The Service NAME-client. It serves plain HTTP, so a load balancer must terminate TLS.
service:
  type: ClusterIP # or NodePort, or LoadBalancer
  port: 80
  annotations: {}
  # Also accepted: nodePort, externalTrafficPolicy, loadBalancerClass and loadBalancerSourceRanges.

ingress:
  enabled: true
  className: ""
  tlsSecret: "" # the certificate for `host`; default: NAME-ingress-tls
  # With ingress-nginx, the chart adds annotations that allow large uploads and long connections. `auto` detects that controller from
  # className, the annotations or the installed Ingress.
  controller: auto # or ingress-nginx, or other
  annotations: {}

httpRoute:
  # The HTTPS listeners of Gateways. If set, the chart creates an HTTPRoute.
  parentRefs: []

networkPolicy:
  enabled: true
  # NetworkPolicy peers that can reach the client port. Default: all.
  clientFrom: []
  # Peers that can reach the admin port, besides the nodes and the pods labelled messenger-operator: "true".
  adminFrom: []

# A ServiceMonitor and a PrometheusRule for the Prometheus Operator.
monitoring:
  enabled: false
  labels: {} # the labels by which your Prometheus selects them
  interval: 15s

# A CronJob backs up messages and files every night, and the nodes ship every change in between.
backup:
  enabled: true
  # s3://BUCKET/PREFIX. Default: `bucket`, with its credentials and the prefix PREFIX-backups. Another bucket is safer.
  place: ""
  schedule: "0 3 * * *"
  intervalSeconds: 86400 # the longest gap in `schedule`; MessengerBackupOld fires after twice this time
  # Ship every change to `place`. Default: true, unless only the CronJob has credentials for `place`.
  continuous: null
  # The Secret with which the nodes access `place`. It can be `existingSecret`. Default: the credentials and endpoint of `bucket`.
  nodeSecret: ""
  # The volume source of /tmp in the Jobs, such as `ephemeral` or `persistentVolumeClaim`. Default: an emptyDir.
  tmpVolume: {}
  # A Secret with backup.key, from `messenger backup keygen`. If set, backups are encrypted.
  # It can hold only the public key, if `keep` is 0 and another host prunes: see docs/operating/backups/protect.md.
  keySecret: ""
  keep: 14 # the number of scheduled backups to keep; 0 keeps all backups, including the deleted messages in them
  timeoutSeconds: 43200
  # A Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and optionally AWS_ENDPOINT. The nodes do not receive it.
  existingSecret: ""
  serviceAccountName: "" # an existing service account with an IAM role
  resources:
    requests: { cpu: 250m, memory: 256Mi }

# className cannot change after the installation. To raise size, see "Enlarge the volumes" in docs/operating/kubernetes.md.
storage:
  size: 50Gi
  className: ""

resources:
  requests: { cpu: "1", memory: 2Gi }
  limits: { memory: 4Gi }

# Each is `required` or `preferred`: one pod per machine, and the same number of pods per zone.
spread:
  machines: required
  zones: preferred
# The pod label that holds a node's zone. Kubernetes 1.35 and newer copy this one from the machine. A pod without it is a separate zone.
zoneLabel: topology.kubernetes.io/zone
# The affinity of the nodes, in addition to the rule of spread.machines.
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
serviceAccount:
  annotations: {}
