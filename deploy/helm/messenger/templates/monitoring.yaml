{{- if .Values.monitoring.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "messenger.metadata" (list . "") }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: { app: {{ .Release.Name }}, app.kubernetes.io/component: peers }
  endpoints:
    - port: admin
      scheme: https
      interval: {{ .Values.monitoring.interval }}
      authorization:
        credentials: { name: {{ include "messenger.keysSecret" . }}, key: prometheus }
      tlsConfig:
        serverName: {{ .Release.Name }}
        ca:
          secret: { name: {{ include "messenger.tlsSecret" . }}, key: ca.crt }
      relabelings:
        # The alerts and the dashboard select this job name.
        - { action: replace, targetLabel: job, replacement: messenger }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "messenger.metadata" (list . "") }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- .Files.Get "files/rules.yml" | nindent 2 }}
{{- end }}
