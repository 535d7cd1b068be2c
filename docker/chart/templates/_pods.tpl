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
     count, own (the component's values, which replace the top-level ones). */}}
{{- define "pods" -}}
{{- $root := .root }}
{{- $name := printf "%s-%s" $root.Release.Name .part | trimSuffix "-" }}
{{- $serves := has .part (list "" "node") }}
{{- $values := $root.Values | toJson | fromJson }}
{{- if not $serves }}
{{- $values = omit $values "settings" "files" "serviceAccount" "extraEnv" "extraVolumes" "extraVolumeMounts" }}
{{- end }}
{{- range $key, $value := .own }}{{ if $value }}{{ $_ := set $values $key $value }}{{ end }}{{ end }}
{{- $labels := dict "app" $root.Release.Name "part" (.part | default "server") }}
{{- $annotations := $values.podAnnotations | deepCopy }}
{{- with $values.files }}{{ $_ := set $annotations "checksum/files" (toJson . | sha256sum) }}{{ end }}
{{- $hasZone := has .part (list "bookie" "node") }}
{{- $readsZone := and $hasZone $values.cluster.zoneLabel }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ merge (dict) $labels $values.labels | toJson }}
  {{- with $values.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ merge (dict) $labels $values.podLabels | toJson }}
      {{- with $annotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- if or $values.serviceAccount $readsZone }}
      serviceAccountName: {{ $values.serviceAccount | default (printf "%s-zone" $root.Release.Name) }}
      {{- end }}
      {{- range $field, $value := pick $values "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      automountServiceAccountToken: false # servers do not use the Kubernetes API
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60 # allows time for partition handover
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile: {type: RuntimeDefault}
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch # avoids traversing all files on every start
      topologySpreadConstraints:
        {{- range $values.topologySpreadConstraints }}
        - {{ mergeOverwrite (hasKey . "labelSelector" | ternary (dict) (dict "labelSelector" (dict "matchLabels" $labels))) . | toJson }}
        {{- else }}
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - maxSkew: 1
          topologyKey: {{ . }}
          whenUnsatisfiable: {{ $.part | empty | ternary "ScheduleAnyway" $root.Values.cluster.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{ toJson $labels }}
        {{- end }}
        {{- end }}
      {{- if $readsZone }}
      initContainers:
        - name: zone
          {{- include "tool" (dict "Values" $values) | nindent 10 }}
          args: [kubernetes, zone, --account, /account, $(MACHINE), {{ $values.cluster.zoneLabel | quote }}, /tmp/zone.properties]
          env:
            - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: account, mountPath: /account, readOnly: true}
      {{- end }}
      containers:
        - name: headrace
          image: {{ $values.image }}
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
            {{- include "settings" (dict "root" $root "part" .part "settings" ($values.settings | default dict)) | indent 12 }}
            {{- if eq .part "zookeeper" }}
            - {name: ENSEMBLE, valueFrom: {configMapKeyRef: {name: {{ $name }}, key: servers}}}
            {{- else if $readsZone }}
            - {name: HEADRACE_CONFIG, value: /tmp/zone.properties}
            {{- else if and $hasZone $values.cluster.racks }}
            - {name: HEADRACE_ZONE, value: {{ $values.cluster.racks | quote }}}
            {{- else if $hasZone }}
            - {name: HEADRACE_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            {{- end }}
            {{- range $values.extraEnv }}
            {{- if hasPrefix "HEADRACE_" .name }}{{ fail (printf "extraEnv must not set %s: use settings or javaOptions" .name) }}{{ end }}
            - {{ toJson . }}
            {{- end }}
            {{- with $values.javaOptions }}
            - {name: HEADRACE_JAVA_OPTS, value: {{ . | quote }}}
            {{- end }}
          {{- toYaml .container | nindent 10 }}
          resources: {{ toJson $values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/headrace}
            - {name: tmp, mountPath: /tmp}
            {{- if .part }}
            - {name: security, mountPath: /security, readOnly: true}
            {{- end }}
            {{- if $values.files }}
            - {name: files, mountPath: /etc/headrace, readOnly: true}
            {{- end }}
            {{- range $values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if $values.files }}
        - {name: files, configMap: {name: {{ $root.Release.Name }}-files}}
        {{- end }}
        {{- range $values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
        {{- if $readsZone }}
        - name: account
          projected:
            sources: [{serviceAccountToken: {path: token}}, {configMap: {name: kube-root-ca.crt}}]
        {{- end }}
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
          requests: {storage: {{ $values.disk }}}
{{- end }}

{{/* Server probes. The startup probe allows ten minutes for crash recovery. */}}
{{- define "health" -}}
startupProbe:
  httpGet: {path: /health/live, port: 10081, scheme: {{ include "scheme" . }}}
  periodSeconds: 5
  failureThreshold: 120
readinessProbe:
  httpGet: {path: /health/ready, port: 10081, scheme: {{ include "scheme" . }}}
  periodSeconds: 5
  timeoutSeconds: 5
livenessProbe:
  httpGet: {path: /health/live, port: 10081, scheme: {{ include "scheme" . }}}
  timeoutSeconds: 5
  failureThreshold: 6
{{- end }}

{{/* The ZooKeeper connection string. */}}
{{- define "zookeeper" -}}
{{ range $i := until (int .Values.cluster.zookeeper.servers) }}{{ if $i }},{{ end }}{{ $.Release.Name }}-zookeeper-{{ $i }}:2181{{ end }}
{{- end }}

{{/* The fields of a container that runs a short command. */}}
{{- define "tool" -}}
image: {{ .Values.image }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 512Mi}}
{{- end }}

{{/* The start of a hook Job, up to its containers. Arguments: root, name, events. It omits podAnnotations, which may inject a sidecar
     that never exits, and rules about other pods, which could leave no machine for it. */}}
{{- define "hook" -}}
{{- $values := .root.Values -}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .root.Release.Name | trunc 48 }}-{{ .name }}
  annotations: {helm.sh/hook: {{ .events | quote }}, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{ toJson $values.podLabels }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}, fsGroup: 10001}
      affinity: {{ pick $values.affinity "nodeAffinity" | toJson }}
      {{- range $field, $value := pick $values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
{{- end }}
