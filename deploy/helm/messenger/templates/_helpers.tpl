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
automountServiceAccountToken: false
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

{{/* Settings that all containers share. Ends with the environment, so that the caller can add variables. */}}
{{- define "messenger.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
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
