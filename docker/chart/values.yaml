# A single server or a cluster, for clients inside or outside Kubernetes. See docs/operations/kubernetes.md to install and upgrade.
#
# Every build lints the chart, renders all templates and validates every manifest field. docker/test runs the single-server pod with its
# security context and volumes. docker/test helm runs a server and a cluster in Kubernetes 1.34 on three test hosts. Not tested: cloud
# storage classes, load balancers and DNS, Ingress controllers, Argo CD, HDFS from pods, and architectures other than x86-64.

# Build the image with docker/Dockerfile and push it to a registry that your nodes can reach.
image: headrace
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Settings of the single server or the nodes, such as {http-origins: "https://shop.example"}; headrace config lists them.
settings: {}
# Their files in /etc/headrace, by name, such as oidc-rules or hdfs-site.xml. A change of settings or files replaces the pods.
files: {}
# Their additional environment variables and volumes, in Kubernetes syntax. Use these for Secrets, such as a keytab.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Runs hooks that reject invalid settings and unsafe updates. Turn them off to repair a degraded cluster.
checks: true

# The values from here to javaOptions apply to all components. Set one of them, or an extra* value, under cluster.zookeeper,
# cluster.bookies or cluster.nodes to replace it for that component.
nodeSelector: {}
tolerations: []
affinity: {}
# Replaces the spread across zones and machines. labelSelector defaults to the component's pods.
topologySpreadConstraints: []
priorityClassName: ""
# Metadata of the StatefulSets and of their pods.
labels: {}
annotations: {}
podLabels: {}
podAnnotations: {}
# JVM options. Heap and direct memory follow the memory limits below. Explicit sizes must fit within them.
javaOptions: ""

# The single server, used unless cluster.enabled is set. It generates its certificate and admin account; see "helm get notes".
server:
  disk: 20Gi
  resources:
    requests: {cpu: "1", memory: 3Gi}
    limits: {memory: 3Gi}

cluster:
  enabled: false
  # The Secret that holds the cluster certificate, and the accounts and keys that the cluster imports at its first start.
  secret: headrace-security
  # Long-term storage, reachable from all nodes: s3://BUCKET/PREFIX?region=REGION, hdfs://…
  tier2: ""
  # A Secret with environment variables for the nodes, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Not needed if serviceAccount has
  # a role.
  tier2Secret: ""
  # Per-component images allow upgrading one component at a time; see docs/operations/kubernetes.md.
  # Their settings are log-level, log-format and, for bookies, bookie-timeout.
  zookeeper:
    {
      servers: 3,
      settings: {},
      image: "",
      disk: 5Gi,
      resources: {requests: {cpu: 250m, memory: 2Gi}, limits: {memory: 2Gi}}
    }
  bookies:
    {
      count: 3,
      settings: {},
      image: "",
      disk: 100Gi,
      resources: {requests: {cpu: "1", memory: 3Gi}, limits: {memory: 3Gi}}
    }
  nodes: {count: 3, disk: 20Gi, resources: {requests: {cpu: "1", memory: 3Gi}, limits: {memory: 3Gi}}}
  # Ensemble size, write quorum and ack quorum. With four or more bookies, use 3/3/2.
  copies: 2/2/2
  # Partition counts, fixed at the first start. 0 keeps those of an existing cluster, and gives a new one 24 and 3, which suit up to
  # eight nodes. For more, choose three segments partitions per node of the largest planned size.
  partitions: {segments: 0, streams: 0}
  # Bookies and nodes take their zone from the pod label topology.kubernetes.io/zone, which Kubernetes sets since 1.35. On older versions,
  # or for racks, name a label of the machines here. The chart then creates a ClusterRole that may read Kubernetes nodes.
  zoneLabel: ""
  # An alternative that needs no ClusterRole, the zone of each bookie: headrace-bookie-0=a,…
  racks: ""
  # With OnDelete, an upgrade restarts no pod, so that you can check headrace cluster safe-to-stop before deleting each one.
  updateStrategy: RollingUpdate
  # Each component's pods are spread across zones and machines. With DoNotSchedule, a pod that would violate this stays pending, and every
  # machine needs a zone label.
  whenUnsatisfiable: ScheduleAnyway

# If empty, the default storage class is used.
storageClass: ""

# An existing service account for the single server or the nodes, for example with a role that grants S3 access.
serviceAccount: ""

# External access. Each server gets a load balancer and a name in this domain: headrace-0.DOMAIN, or headrace-bootstrap.DOMAIN,
# headrace-node-0.DOMAIN and so on. Create the DNS records manually or with external-dns. Clients in pods also use these names, and a
# cluster's certificate must include them.
outside:
  domain: ""
  # If false, the load balancers are created but not yet advertised to clients.
  advertised: true
  # Networks allowed to connect; include the pod network if it has clients. If empty, all are allowed.
  sources: []
  # Load balancer annotations. Most clouds create public load balancers by default.
  annotations: {}

# Exposes the WebSocket, the JavaScript client and, optionally, events over HTTP. Requires authentication.
ingress:
  enabled: false
  host: ""
  className: ""
  # The Secret with the public certificate. If empty, the Ingress controller selects a certificate.
  tlsSecret: ""
  annotations: {}
  # The streams whose events are also exposed over HTTP, as SCOPE/STREAM. The WebSocket serves all streams.
  streams: []
  # The tables whose entries are exposed over HTTP, as SCOPE/TABLE. The WebSocket can watch all tables.
  tables: []
  # A pattern for the events of many streams, in the controller's syntax, such as /v1/scopes/*/streams/*/events.
  eventsPath: ""
