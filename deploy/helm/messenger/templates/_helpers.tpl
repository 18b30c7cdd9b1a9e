{{/* `helm upgrade --reuse-values` omits the defaults of values that the installed chart lacks, so templates must tolerate their absence. */}}

{{- define "messenger.labels" -}}
app.kubernetes.io/name: messenger
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* Arguments: the root context and the suffix of the name. Ends with the labels, so that the caller can add more. */}}
{{- define "messenger.metadata" -}}
{{- $root := first . -}}
metadata:
  name: {{ $root.Release.Name }}{{ last . }}
  namespace: {{ $root.Release.Namespace | quote }}
  labels:
    app: {{ $root.Release.Name }}
    {{- include "messenger.labels" $root | nindent 4 }}
{{- end }}

{{- define "messenger.keysSecret" -}}
{{ .Values.keys.existingSecret | default (print .Release.Name "-keys") }}
{{- end }}

{{- define "messenger.tlsSecret" -}}
{{ .Values.peerTls.existingSecret | default (print .Release.Name "-peer-tls") }}
{{- end }}

{{/* The result is cached in .Release, so that all templates use the same generated id. */}}
{{- define "messenger.clusterId" -}}
{{- if not .Release.messengerClusterId }}
  {{- $secret := lookup "v1" "Secret" .Release.Namespace (include "messenger.keysSecret" .) }}
  {{- $stored := dig "data" "cluster-id" "" $secret | b64dec | trim }}
  {{- $id := .Values.clusterId | default $stored }}
  {{- if (.Values.config.cluster).restore }}
    {{- /* The Secret is that of the old cluster. validate.yaml protects the id of an installed release. */}}
    {{- if eq $id $stored }}
      {{- fail "config.cluster.restore requires a new clusterId: use `openssl rand -hex 16`, and keep it for later upgrades" }}
    {{- else if not (or $secret .Values.keys.existingSecret) }}
      {{- fail (printf "config.cluster.restore requires the old keys: restore the Secret %s" (include "messenger.keysSecret" .)) }}
    {{- end }}
  {{- else if and $stored (ne $id $stored) }}
    {{- fail (printf "clusterId cannot change: it is %s (a restored cluster must keep config.cluster.restore)" $stored) }}
  {{- else if and (not $id) (or $secret .Values.keys.existingSecret) }}
    {{- fail "clusterId is required with existing keys: use cluster.id, or `openssl rand -hex 16` for a new cluster" }}
  {{- end }}
  {{- $_ := set .Release "messengerClusterId" ($id | default (randBytes 32 | sha256sum | trunc 32)) }}
{{- end }}
{{- .Release.messengerClusterId }}
{{- end }}

{{/*
The names in the peer certificate. A node's id is unknown until it joins, so a wildcard covers all ids. TLS clients reject a wildcard
directly below a single label, so every possible pod is listed.
*/}}
{{- define "messenger.dnsNames" -}}
- "*.{{ include "messenger.clusterId" . }}.messenger.internal"
- localhost
- {{ .Release.Name }}
{{- range until 64 }}
- {{ $.Release.Name }}-{{ . }}.{{ $.Release.Name }}
{{- end }}
{{- end }}

{{- define "messenger.adminUrls" -}}
{{- range until 3 }}{{ if . }},{{ end }}https://{{ $.Release.Name }}-{{ . }}.{{ $.Release.Name }}:7601{{ end }}
{{- end }}

{{/* Settings that all pods share. */}}
{{- define "messenger.pod" -}}
# Otherwise Kubernetes injects MESSENGER_* service variables, which are not valid settings.
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "messenger.restricted" -}}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Settings of the containers that run Messenger. Ends with the environment, so that the caller can add variables. */}}
{{- define "messenger.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{ include "messenger.restricted" . }}
env:
  - { name: MESSENGER_ADMIN, value: {{ include "messenger.adminUrls" . | quote }} }
  - { name: MESSENGER_CA, value: /etc/messenger-tls/ca.crt }
  - { name: MESSENGER_CREDENTIAL_FILE, value: /etc/messenger-keys/operator }
{{- end }}

{{- define "messenger.secretMounts" -}}
- { name: keys, mountPath: /etc/messenger-keys, readOnly: true }
- { name: tls, mountPath: /etc/messenger-tls, readOnly: true }
{{- end }}

{{/* Jobs receive no private key. The Secrets are optional because a hook can run before they exist. */}}
{{- define "messenger.jobVolumes" -}}
- name: keys
  secret:
    secretName: {{ include "messenger.keysSecret" . }}
    optional: true
    defaultMode: 0440
    items: [{ key: operator, path: operator }]
- name: tls
  secret:
    secretName: {{ include "messenger.tlsSecret" . }}
    optional: true
    items: [{ key: ca.crt, path: ca.crt }]
{{- end }}

{{/*
The effective backup settings, as JSON. `place` is empty if the chart makes no backups. A location that only the CronJob has credentials
for is out of the nodes' reach, so it has no continuous backup by default.
*/}}
{{- define "messenger.backup" -}}
{{- $backup := .Values.backup }}
{{- $bucket := print "s3://" .Values.bucket.name }}
{{- $prefix := trimAll "/" (.Values.bucket.prefix | default "") }}
{{- $place := $backup.place | default "" }}
{{- if not (or $place (.Values.config.backup).place) }}
  {{- $place = printf "%s/%s" $bucket (empty $prefix | ternary "backups" (print $prefix "-backups")) }}
{{- end }}
{{- if eq (toString $backup.enabled) "false" }}{{ $place = "" }}{{ end }}
{{- $isSeparate := or $backup.existingSecret $backup.serviceAccountName }}
{{- $continuous := and $place (or $backup.nodeSecret (not $isSeparate)) }}
{{- if kindIs "bool" $backup.continuous }}{{ $continuous = and $place $backup.continuous }}{{ end }}
{{- $usesBucket := and (hasPrefix (print $bucket "/") $place) (not $isSeparate) (not $backup.nodeSecret) }}
{{- dict "place" $place "continuous" (not (empty $continuous)) "usesBucket" $usesBucket | toJson }}
{{- end }}

{{- define "messenger.bucketEnv" -}}
{{- with .Values.bucket.region }}
- { name: AWS_REGION, value: {{ quote . }} }
{{- end }}
{{- with .Values.bucket.endpoint }}
- { name: AWS_ENDPOINT, value: {{ quote . }} }
{{- end }}
{{- end }}

{{- define "messenger.backupKeyMount" -}}
- { name: backup-key, mountPath: /etc/messenger-backup, readOnly: true }
{{- end }}

{{- define "messenger.backupKeyVolume" -}}
- name: backup-key
  secret:
    secretName: {{ quote .Values.backup.keySecret }}
    defaultMode: 0440
    items: [{ key: backup.key, path: backup.key }]
{{- end }}

{{/* The value `affinity`, plus the rule that keeps the nodes on separate machines. */}}
{{- define "messenger.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (dict "app" .Release.Name)) }}
{{- $kind := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- if ne .Values.spread.machines "required" }}
  {{- $kind = "preferredDuringSchedulingIgnoredDuringExecution" }}
  {{- $term = dict "weight" 100 "podAffinityTerm" $term }}
{{- end }}
{{- $rules := $affinity.podAntiAffinity | default dict }}
{{- set $affinity "podAntiAffinity" (set $rules $kind (append (get $rules $kind | default list) $term)) | toJson }}
{{- end }}

{{/* By default, ingress-nginx limits uploads to 1 MB and closes idle connections after a minute. */}}
{{- define "messenger.ingressAnnotations" -}}
{{- $ingress := .Values.ingress }}
{{- $controller := $ingress.controller | default "auto" }}
{{- $installed := lookup "networking.k8s.io/v1" "Ingress" .Release.Namespace .Release.Name | dig "metadata" "annotations" dict }}
{{- $isDetected := list $ingress.className $ingress.annotations (keys $installed) | toJson | contains "nginx" }}
{{- $annotations := dict }}
{{- if or (eq $controller "ingress-nginx") (and (eq $controller "auto") $isDetected) }}
  {{- range $key, $value := dict "body-size" "0" "request-buffering" "off" "buffering" "off" "read-timeout" "3600" "send-timeout" "3600" }}
    {{- $_ := set $annotations (print "nginx.ingress.kubernetes.io/proxy-" $key) $value }}
  {{- end }}
{{- end }}
{{- range $key, $value := $ingress.annotations }}
  {{- if kindIs "string" $value }}{{ $_ := set $annotations $key $value }}{{ else }}{{ $_ := unset $annotations $key }}{{ end }}
{{- end }}
{{- toJson $annotations }}
{{- end }}

{{/* A quantity in bytes, because Kubernetes rewrites 1024Gi as 1Ti. */}}
{{- define "messenger.bytes" -}}
{{- $units := dict "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x400 "Mi" 0x100000 "Gi" 0x40000000 "Ti" 0x10000000000 "Pi" 0x4000000000000 }}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]+$" .) | default 1) | int64 }}
{{- end }}
