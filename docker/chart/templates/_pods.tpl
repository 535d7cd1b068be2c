{{/* The DNS domain advertised to clients. */}}
{{- define "domain" -}}
{{ .Values.outside.advertised | ternary .Values.outside.domain "" | default (printf "%s.svc" .Release.Namespace) }}
{{- end }}

{{/* A Service with a stable address. Arguments: root, ports (a map), outside (true for a load balancer), pod (the pod name suffix; if
     omitted, selects any ready node). A per-pod Service is named after its pod, so the name resolves everywhere, and inside the pod it
     resolves to the pod's own address, which ZooKeeper must bind to. */}}
{{- define "service" -}}
{{- $name := printf "%s-%s" .root.Release.Name (.pod | default "bootstrap") -}}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}{{ if .outside }}-outside{{ end }}
  {{- if .outside }}
  annotations:
    external-dns.alpha.kubernetes.io/hostname: {{ $name }}.{{ .root.Values.outside.domain }}
    {{- with .root.Values.outside.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
spec:
  {{- if .outside }}
  type: LoadBalancer
  externalTrafficPolicy: Local
  {{- with .root.Values.outside.sources }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- if .pod }}
  publishNotReadyAddresses: true # pods need their peers to become ready, and clients wait during startup and handover
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}}
  {{- else }}
  selector: {app: {{ .root.Release.Name }}, part: node}
  {{- end }}
  ports:
    {{- range $port, $number := .ports }}
    - {name: {{ $port }}, port: {{ $number }}}
    {{- end }}
{{- end }}

{{/* The shared StatefulSet template. Arguments: root, part (or ""), command (a list), environment (a map), container (additional fields),
     disk, resources, count, image (optional). */}}
{{- define "pods" -}}
{{- $root := .root }}
{{- $name := printf "%s-%s" $root.Release.Name .part | trimSuffix "-" }}
{{- $serves := has .part (list "" "node") }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {app: {{ $root.Release.Name }}, part: {{ .part | default "server" }}}
spec:
  serviceName: {{ $root.Release.Name }}
  replicas: {{ .count }}
  # Updates still replace one pod at a time and wait for it to be ready.
  podManagementPolicy: Parallel
  {{- if .part }}
  minReadySeconds: 10 # an open port does not mean that the pod has rejoined or regained its partitions
  updateStrategy: {type: {{ $root.Values.cluster.updateStrategy }}{{ if eq $root.Values.cluster.updateStrategy "OnDelete" }}, rollingUpdate: null{{ end }}}
  {{- end }}
  selector:
    matchLabels: {app: {{ $root.Release.Name }}, part: {{ .part | default "server" }}}
  template:
    metadata:
      labels: {app: {{ $root.Release.Name }}, part: {{ .part | default "server" }}}
    spec:
      {{- if and $serves $root.Values.serviceAccount }}
      serviceAccountName: {{ $root.Values.serviceAccount }}
      {{- end }}
      automountServiceAccountToken: false # the Kubernetes API is not used
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60 # allows time for partition handover
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile: {type: RuntimeDefault}
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch # avoids traversing all files on every start
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: {{ $.part | empty | ternary "ScheduleAnyway" $root.Values.cluster.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {app: {{ $root.Release.Name }}, part: {{ $.part | default "server" }}}
        {{- end }}
      containers:
        - name: headrace
          image: {{ .image | default $root.Values.image }}
          imagePullPolicy: {{ $root.Values.imagePullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError # shows startup errors in kubectl describe
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          args: {{ toJson .command }}
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- range $variable, $value := .environment }}
            - {name: {{ $variable }}, value: {{ $value | quote }}}
            {{- end }}
            {{- with $root.Values.javaOptions }}
            - {name: HEADRACE_JAVA_OPTS, value: {{ . | quote }}}
            {{- end }}
          {{- toYaml .container | nindent 10 }}
          resources: {{ toJson .resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/headrace}
            - {name: tmp, mountPath: /tmp}
            {{- if .part }}
            - {name: security, mountPath: /security, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if .part }}
        - name: security
          secret:
            secretName: {{ $root.Values.cluster.secret }}
            defaultMode: 0440
            {{- if not $serves }}
            items: [{key: cluster.pem, path: cluster.pem}, {key: authority.pem, path: authority.pem}]
            {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $root.Values.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .disk }}}
{{- end }}

{{/* Server probes. The startup probe allows ten minutes for crash recovery. */}}
{{- define "health" -}}
startupProbe:
  httpGet: {path: /health/live, port: 10081, scheme: HTTPS}
  periodSeconds: 5
  failureThreshold: 120
readinessProbe:
  httpGet: {path: /health/ready, port: 10081, scheme: HTTPS}
  periodSeconds: 5
  timeoutSeconds: 5
livenessProbe:
  httpGet: {path: /health/live, port: 10081, scheme: HTTPS}
  timeoutSeconds: 5
  failureThreshold: 6
{{- end }}
