{{- $name := include "chatty.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels: {{- include "chatty.servers" . | nindent 4 }}
spec:
  clusterIP: None
  # Servers must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "chatty.servers" . | nindent 4 }}
  ports:
    - { name: quic, port: 7400, protocol: UDP }
    - { name: monitoring, port: 9740 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "chatty.labels" . | nindent 4 }}
spec:
  selector: {{- include "chatty.servers" . | nindent 4 }}
  ports: [{ name: http, port: 80, targetPort: http }]
{{- range until (int .Values.replicas) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  labels: {{- include "chatty.labels" $ | nindent 4 }}
spec:
  selector: { statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }} }
  ports: [{ name: http, port: 80, targetPort: http }]
{{- if eq $.Values.udp.type "LoadBalancer" }}
---
# It has no TCP port, because that one is plain HTTP and trusts the proxy's headers.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}-udp
  labels: {{- include "chatty.labels" $ | nindent 4 }}
  annotations: {{ merge (dict) $.Values.udp.annotations (dict "external-dns.alpha.kubernetes.io/hostname" (printf "%s-%d.%s" $name . $.Values.udp.domain)) | toJson }}
spec:
  type: LoadBalancer
  # Keeps the clients' addresses, for bans and limits.
  externalTrafficPolicy: Local
  # A server that drains must still reach the clients that it sends away.
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }} }
  ports: [{ name: quic, port: 7400, protocol: UDP }]
{{- end }}
{{- end }}
