{{- /*
Generated Secrets are hooks that are rendered only when they are needed. Helm does not manage a hook's resource afterwards, so
upgrades, rollbacks and uninstalling leave them unchanged.
*/}}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- if not (or .Values.keys.existingSecret (lookup "v1" "Secret" $namespace (include "messenger.keysSecret" .))) }}
---
apiVersion: v1
kind: Secret
{{ include "messenger.metadata" (list . "-keys") }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-3"
data:
  cluster-id: {{ include "messenger.clusterId" . | b64enc }}
  hs256: {{ randBytes 32 | b64enc }}
  encryption-key: {{ randBytes 32 | b64enc }}
  {{- $operators := list }}
  {{- range $operator, $role := dict "operator" "full" "join" "join" "prometheus" "watch" }}
  {{- $operators = append $operators (dict "name" $operator "role" $role "secret_file" $operator) }}
  {{ $operator }}: {{ randAlphaNum 48 | b64enc }}
  {{- end }}
  operators.json: {{ dict "operators" $operators | toPrettyJson | b64enc }}
{{- end }}

{{- if .Values.peerTls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "messenger.metadata" (list . "-peer") }}
spec:
  secretName: {{ include "messenger.tlsSecret" . }}
  issuerRef: {{ toJson .Values.peerTls.issuerRef }}
  commonName: {{ $name }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
  dnsNames:
    {{- include "messenger.dnsNames" . | nindent 4 }}
{{- else if not .Values.peerTls.existingSecret }}
{{- $issued := lookup "v1" "Secret" $namespace (include "messenger.tlsSecret" .) }}
{{- $due := le (dig "metadata" "annotations" "messenger/renew-after" "" $issued) (now | date "2006-01-02") }}
{{- $foreign := ne (dig "metadata" "annotations" "messenger/cluster-id" "" $issued) (include "messenger.clusterId" .) }}
{{- if or $due $foreign }}
{{- $ca := lookup "v1" "Secret" $namespace (print $name "-ca") }}
{{- if $ca }}
  {{- $ca = buildCustomCert (index $ca.data "tls.crt") (index $ca.data "tls.key") }}
{{- else }}
  {{- range (lookup "v1" "Pod" $namespace "").items }}
    {{- if regexMatch (printf "^%s-[0-9]+$" $name) .metadata.name }}
      {{- fail (printf "the running nodes would not trust a new CA: store their CA in the Secret %s-ca, or stop all pods first" $name) }}
    {{- end }}
  {{- end }}
  {{- $ca = genCAWithKey "Messenger CA" 10950 (genPrivateKey "ecdsa") }}
---
apiVersion: v1
kind: Secret
{{ include "messenger.metadata" (list . "-ca") }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-2"
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
{{- end }}
{{- $certificate := genSignedCertWithKey $name nil (include "messenger.dnsNames" . | fromYamlArray) 1825 $ca (genPrivateKey "ecdsa") }}
---
apiVersion: v1
kind: Secret
{{ include "messenger.metadata" (list . "-peer-tls") }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    messenger/cluster-id: {{ include "messenger.clusterId" . | quote }}
    messenger/renew-after: {{ now | dateModify "8760h" | date "2006-01-02" | quote }}
type: kubernetes.io/tls
data:
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
{{- end }}
{{- end }}
