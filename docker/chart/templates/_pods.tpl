{{/* Where clients find the services. */}}
{{- define "domain" -}}
{{ .Values.outside.advertised | ternary .Values.outside.domain "" | default (printf "%s.svc" .Release.Namespace) }}
{{- end }}

{{/* An address that stays. Takes: root, ports (a map), outside (whether it is a load balancer), pod (the end of its name; without one, any
     node that is ready).

     A pod's service has the name of the pod. So that name leads to it from everywhere, and in the pod itself to its own address, on which
     ZooKeeper must listen. */}}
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
  publishNotReadyAddresses: true # a pod needs others before it is ready, and clients wait while it starts or hands over
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}}
  {{- else }}
  selector: {app: {{ .root.Release.Name }}, part: node}
  {{- end }}
  ports:
    {{- range $port, $number := .ports }}
    - {name: {{ $port }}, port: {{ $number }}}
    {{- end }}
{{- end }}

{{/* What all pods have in common. Takes: root, part (or ""), command (a list), environment (a map), container (its other fields), disk,
     resources, count, image (or none) */}}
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
  # An update still replaces one after the other, each when the one before is ready.
  podManagementPolicy: Parallel
  {{- if .part }}
  minReadySeconds: 10 # an open port does not say that the others have taken a pod back, nor that its partitions have returned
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
      automountServiceAccountToken: false # nothing here calls Kubernetes
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60 # a node hands its partitions over
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile: {type: RuntimeDefault}
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch # else each start would first go through all files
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
          terminationMessagePolicy: FallbackToLogsOnError # so that kubectl describe says why a server did not start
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

{{/* Of servers. One that recovers after a crash is left alone for ten minutes. */}}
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
