{{- if and (.Values.rollout).image (eq .Values.updateStrategy "OnDelete") }}
{{- $name := .Release.Name -}}
apiVersion: v1
kind: ServiceAccount
{{ include "messenger.metadata" (list . "-rollout") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "messenger.metadata" (list . "-rollout") }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get, list, watch] }
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
    # Surplus pods can still exist just after `replicas` was lowered.
    resourceNames: [{{ range until 64 }}{{ if . }}, {{ end }}{{ $name }}-{{ . }}{{ end }}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "messenger.metadata" (list . "-rollout") }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-rollout, namespace: {{ quote .Release.Namespace }} }
---
# Argo CD runs this as a PostSync hook.
apiVersion: batch/v1
kind: Job
{{ include "messenger.metadata" (list . "-rollout") }}
  annotations:
    helm.sh/hook: post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  activeDeadlineSeconds: {{ .Values.rollout.timeoutSeconds | default 3600 | int }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: { app: {{ $name }}-rollout }
    spec:
      restartPolicy: Never
      # A hook that the next upgrade replaces must not continue to evict pods.
      terminationGracePeriodSeconds: 1
      serviceAccountName: {{ $name }}-rollout
      {{- include "messenger.pod" . | nindent 6 }}
      containers:
        - name: rollout
          image: {{ quote .Values.rollout.image }}
          command:
            - sh
            - -c
            - |
              {{- .Files.Get "rollout.sh" | trim | nindent 14 }}
          args: [rollout.sh, {{ quote $name }}, {{ quote .Release.Namespace }}]
          {{- include "messenger.restricted" . | nindent 10 }}
          resources:
            requests: { cpu: 50m, memory: 64Mi }
            limits: { memory: 256Mi }
{{- end }}
