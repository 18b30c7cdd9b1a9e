{{- $name := .Release.Name -}}
# Every revision has this hook, because a rollback runs the hooks of its target revision and can lower the number of pods.
apiVersion: batch/v1
kind: Job
{{ include "messenger.metadata" (list . "-scale") }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  activeDeadlineSeconds: {{ int .Values.scaling.timeoutSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: { app: {{ $name }}-scale, messenger-operator: "true" }
    spec:
      restartPolicy: Never
      # A hook that the next upgrade replaces must not continue to remove nodes.
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      {{- include "messenger.pod" . | nindent 6 }}
      containers:
        - name: scale
          command:
            - bash
            - -c
            - |
              {{- .Files.Get "files/scale.sh" | trim | nindent 14 }}
          {{- include "messenger.container" . | nindent 10 }}
            - { name: RELEASE, value: {{ $name }} }
            - { name: REPLICAS, value: {{ quote .Values.replicas }} }
            - name: CURRENT_REPLICAS
              valueFrom: { configMapKeyRef: { name: {{ $name }}-config, key: replicas, optional: true } }
            - { name: REPLACED_PODS, value: {{ join " " .Values.replacedPods | quote }} }
            - name: CURRENT_REPLACED_PODS
              valueFrom: { configMapKeyRef: { name: {{ $name }}-config, key: replacedPods, optional: true } }
          resources:
            requests: { cpu: 50m, memory: 64Mi }
            limits: { memory: 256Mi }
          volumeMounts:
            {{- include "messenger.secretMounts" . | nindent 12 }}
      volumes:
        {{- include "messenger.jobVolumes" . | nindent 8 }}
{{- if and .Values.scaling.admissionPolicy (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
{{- $policy := printf "%s.%s.messenger-replicas" $name .Release.Namespace }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels:
    {{- include "messenger.labels" . | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ quote .Release.Namespace }} }
    objectSelector: {}
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ $name }}]
        scope: Namespaced
  validations:
    # Helm changes the annotation together with the count. A Scale object has no annotations.
    - expression: >-
        object.spec.?replicas.orValue(0) in
        [0, int(oldObject.spec.?replicas.orValue(0)), int(object.metadata.?annotations[?'messenger/replicas'].orValue('{{ .Values.replicas }}'))]
      message: change the Helm value `replicas` instead, so that nodes are drained before their pods are deleted
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels:
    {{- include "messenger.labels" . | nindent 4 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
