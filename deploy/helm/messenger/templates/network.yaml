{{- $name := .Release.Name }}
{{- $service := .Values.service | default dict }}
{{- $port := $service.port | default 80 -}}
# Each pod has a DNS name before it is ready, because nodes need each other to become ready.
apiVersion: v1
kind: Service
{{ include "messenger.metadata" (list . "") }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports:
    - { name: client, port: 7401 }
    - { name: peer, port: 7501 }
    - { name: admin, port: 7601 }
---
apiVersion: v1
kind: Service
{{ include "messenger.metadata" (list . "-client") }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- /* The default is omitted, so that an upgrade keeps a type that was patched in. */}}
  {{- if ne ($service.type | default "ClusterIP") "ClusterIP" }}
  {{- pick $service "type" "externalTrafficPolicy" "loadBalancerClass" "loadBalancerSourceRanges" | toYaml | nindent 2 }}
  {{- end }}
  selector: { app: {{ $name }} }
  ports:
    - name: client
      port: {{ $port }}
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
      targetPort: client
      {{- if .Values.httpRoute.parentRefs }}
      # Some Gateways forward WebSocket upgrades only to ports that declare them.
      appProtocol: kubernetes.io/ws
      {{- end }}
{{- if .Values.ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "messenger.metadata" (list . "") }}
  annotations: {{ include "messenger.ingressAnnotations" . }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote .Values.host }}]
      secretName: {{ .Values.ingress.tlsSecret | default (print $name "-ingress-tls") }}
  rules:
    - host: {{ quote .Values.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: {{ $name }}-client, port: { name: client } }
{{- end }}
{{- if .Values.httpRoute.parentRefs }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
{{ include "messenger.metadata" (list . "") }}
spec:
  parentRefs: {{ toJson .Values.httpRoute.parentRefs }}
  hostnames: [{{ quote .Values.host }}]
  rules:
    - backendRefs: [{ name: {{ $name }}-client, port: {{ $port }} }]
      # A request timeout would interrupt WebSockets and large uploads.
      timeouts: { request: 0s }
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "messenger.metadata" (list . "") }}
spec:
  podSelector:
    matchLabels: { app: {{ $name }} }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: client, protocol: TCP }]
      {{- with .Values.networkPolicy.clientFrom }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{ port: client, protocol: TCP }, { port: peer, protocol: TCP }, { port: admin, protocol: TCP }]
      from:
        - podSelector:
            matchLabels: { app: {{ $name }} }
    - ports: [{ port: admin, protocol: TCP }]
      from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { messenger-operator: "true" }
        {{- if .Values.monitoring.enabled }}
        - namespaceSelector: {}
          podSelector:
            matchLabels: { app.kubernetes.io/name: prometheus }
        {{- end }}
        {{- range .Values.networkPolicy.adminFrom }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
