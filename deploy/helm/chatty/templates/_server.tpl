{{/* The pod template of the servers. */}}
{{- define "chatty.serverPod" -}}
{{- $udp := .Values.udp -}}
metadata:
  labels: {{ include "chatty.podLabels" (list . "server") }}
  annotations: {{ toJson .Values.podAnnotations }}
spec:
  {{- include "chatty.pod" . | nindent 2 }}
  {{- with .Values.topologySpreadConstraints }}
  topologySpreadConstraints: {{ toJson . }}
  {{- end }}
  affinity:
    podAntiAffinity:
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "chatty.servers" . | fromYaml)) }}
      {{- if eq .Values.antiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: {{ toJson $term }} }]
      {{- end }}
  containers:
    - {{- include "chatty.container" . | nindent 6 }}
      {{- with .Values.envFrom }}
      envFrom: {{ toJson . }}
      {{- end }}
      env:
        - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: NODE_ADDRESS, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
        - { name: CHATTY_INSTANCE, valueFrom: { fieldRef: { fieldPath: metadata.uid } } }
        {{- include "chatty.peerVariables" . | nindent 8 }}
        {{- $own := dict
          "CHATTY_NAME" "$(POD)"
          "CHATTY_ADDRESS" (printf "$(POD).%s" (include "chatty.peerDomain" .))
          "CHATTY_DIR" "/var/lib/chatty/server"
          "CHATTY_CREATE" "on-request"
          "CHATTY_DRAIN" "20"
          "CHATTY_MONITORING" "9740"
          "CHATTY_PROXY" (join "," .Values.ingress.trustedProxies)
          "CHATTY_WEB_ADDRESS" (printf "https://%s" .Values.host)
          "CHATTY_DIRECT_ADDRESS" (printf "https://$(POD).%s" (include "chatty.serverDomain" .)) }}
        {{- if ne $udp.type "None" }}
        {{- $_ := set $own "CHATTY_CLIENT_ADDRESS" (empty $udp.domain | ternary "$(NODE_ADDRESS)" (printf "$(POD).%s" $udp.domain)) }}
        {{- end }}
        {{- range $name, $value := mergeOverwrite $own .Values.env }}
        - { name: {{ quote $name }}, value: {{ quote $value }} }
        {{- end }}
      ports:
        - name: quic
          containerPort: 7400
          protocol: UDP
          {{- if eq $udp.type "HostPort" }}
          hostPort: 7400
          {{- end }}
        - { name: http, containerPort: 7400 }
        - { name: monitoring, containerPort: 9740 }
      # It doesn't depend on the other servers. There is no liveness probe: a server may wait for its peers or
      # a restore for any time, and ends itself if it hangs.
      readinessProbe:
        httpGet: { path: /ready, port: monitoring }
        periodSeconds: 2
        timeoutSeconds: 3
        {{- if semverCompare "<1.34-0" .Capabilities.KubeVersion.Version }}
        # These versions ignore minReadySeconds in a rollout (kubernetes/kubernetes#119234).
        initialDelaySeconds: {{ .Values.minReadySeconds }}
        {{- end }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/chatty }
        - { name: backups, mountPath: /backups }
  {{- with .Values.backups.existingClaim }}
  volumes:
    - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
  {{- end }}
{{- end }}
