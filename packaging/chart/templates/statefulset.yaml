{{- $name := include "etcd.name" . }}
{{- $peers := include "etcd.peersDomain" (list . "$(OWN_NAMESPACE)") }}
{{- $replicas := int .Values.replicas }}
{{- $isManaged := eq .Values.tls.mode "managed" }}
{{- $passwordPorts := include "etcd.passwordPorts" . | fromYaml }}
{{- $affinity := .Values.affinity | default dict }}
{{- include "etcd.checkFlags" . }}
{{- include "etcd.checkNameIsFree" . }}
{{- if and $affinity.podAntiAffinity .Values.spread.requireSeparateNodes }}
{{- fail "affinity.podAntiAffinity would undo spread.requireSeparateNodes: remove one of the two" }}
{{- end }}
{{- if and .Values.encryption.sealKeys (not $isManaged) }}
{{- fail "encryption.sealKeys needs tls.mode=managed: the TLS keys of the other modes are not on the volumes" }}
{{- end }}
{{- if and (gt $replicas 0) (eq (mod $replicas 2) 0) }}
{{- fail (printf "%d replicas survive no more failures than %d: set replicas to an odd number" $replicas (sub $replicas 1)) }}
{{- end }}
{{- if regexMatch "^[0-4]?[0-9]{1,2}(Mi?)?$" .Values.storage.size }}
{{- fail (printf "%s has no room for the write-ahead log: set storage.size to 1Gi or more" .Values.storage.size) }}
{{- end }}
{{- range $key, $value := .Values.restore }}
{{- if and $value (not $.Values.restore.from) }}{{ fail (printf "restore.%s needs restore.from" $key) }}{{ end }}
{{- end }}
{{- if and .Values.restore.at .Values.restore.rev }}{{ fail "set either restore.at or restore.rev" }}{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "etcd.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ empty .Values.recover | ternary $replicas 0 }}
  # A pause and a recovery stop all pods, and need their volumes afterwards.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  # No pod is ready without the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: {{ $name }}}
  template:
    metadata:
      labels:
        {{- include "etcd.labels" (list . .Values.podLabels) | nindent 8 }}
      annotations:
        {{- $scraping := dict "prometheus.io/scrape" "true" "prometheus.io/port" "2381" }}
        {{- merge (deepCopy (.Values.podAnnotations | default dict)) $scraping | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "etcd.serviceAccount" . | toYaml }}
      {{- if (.Values.serviceAccount).name }}
      # The members need the token, and an existing account may withhold it by default.
      automountServiceAccountToken: true
      {{- end }}
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 30 }}
      {{- include "etcd.pod" . | nindent 6 }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        - {{ toJson . }}
        {{- else }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: {{ $name }}}}
        {{- end }}
      affinity:
        {{- range $kind, $rules := $affinity }}
        {{- if $rules }}
        {{ $kind }}: {{ toJson $rules }}
        {{- end }}
        {{- end }}
        {{- if not $affinity.podAntiAffinity }}
        podAntiAffinity:
          {{- if .Values.spread.requireSeparateNodes }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: {{ $name }}}}}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: {{ $name }}}}}
          {{- end }}
        {{- end }}
      containers:
        - name: etcd
          {{- include "etcd.container" . | nindent 10 }}
          command: [/usr/local/bin/etcd]
          args:
            - --statefulset
            - --name=$(POD)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(POD).{{ $peers }}:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(POD).{{ $peers }}:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --max-learners=4
            - --client-cert-auth
            - --peer-client-cert-auth
            # A pod's address changes faster than DNS. The certificate's issuer is still checked.
            - --peer-skip-client-san-verification
            {{- if $isManaged }}
            - --managed-dir=/var/lib/etcd/pki
            - --certificate-lifetime={{ .Values.tls.lifetime }}
            - {{ print "--other-names=" (include "etcd.otherNames" (list . "$(OWN_NAMESPACE)")) | toYaml }}
            {{- if kindIs "bool" .Values.encryption.sealKeys }}
            - --seal-keys={{ .Values.encryption.sealKeys }}
            {{- end }}
            {{- else }}
            - --cert-file=/etc/etcd/server/tls.crt
            - --key-file=/etc/etcd/server/tls.key
            - --trusted-ca-file=/etc/etcd/server/ca.crt
            - --peer-cert-file=/etc/etcd/peer/tls.crt
            - --peer-key-file=/etc/etcd/peer/tls.key
            - --peer-trusted-ca-file=/etc/etcd/peer/ca.crt
            # The same CA may sign for clients, who must not get in at the peer port.
            - --peer-cert-allowed-hostname={{ $name }}-0.{{ $peers }}
            {{- end }}
            {{- $optional := dict "archive-url" .Values.archive.url "audit-log-path" (ternary "-" "" .Values.audit.enabled) }}
            {{- range $key, $value := .Values.restore }}{{ $_ := set $optional (printf "statefulset-restore-%s" $key) $value }}{{ end }}
            {{- $_ := set $optional "statefulset-separate-copy" .Values.separateCopy }}
            {{- $urls := list }}
            {{- range $scheme, $port := $passwordPorts }}{{ $urls = append $urls (printf "%s://0.0.0.0:%v" $scheme $port) }}{{ end }}
            {{- $_ := set $optional "statefulset-password-urls" (join "," $urls) }}
            {{- range $flag, $value := $optional }}
            {{- if $value }}
            - {{ include "etcd.flag" (list $flag $value) }}
            {{- end }}
            {{- end }}
            {{- range $flag, $value := .Values.flags }}
            {{- if not (kindIs "invalid" $value) }}
            - {{ include "etcd.flag" (list $flag $value) }}
            {{- end }}
            {{- end }}
          {{- with .Values.archive.secret }}
          envFrom: [{secretRef: {name: {{ quote . }}}}]
          {{- end }}
          env:
            {{- include "etcd.dataEnv" . | nindent 12 }}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            # A copy of this StatefulSet in another namespace must not have the addresses of the original.
            - {name: OWN_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            # So that `kubectl exec POD -- etcdctl` acts as root.
            - {name: ETCDCTL_ENDPOINTS, value: "https://$(POD).{{ $peers }}:2379"}
            {{- $root := ternary "/var/lib/etcd/pki/client" "/etc/etcd/root" $isManaged }}
            - {name: ETCDCTL_CACERT, value: {{ $root }}/{{ ternary "ca.pem" "ca.crt" $isManaged }}}
            - {name: ETCDCTL_CERT, value: {{ $root }}/{{ ternary "client.pem" "tls.crt" $isManaged }}}
            - {name: ETCDCTL_KEY, value: {{ $root }}/{{ ternary "client-key.pem" "tls.key" $isManaged }}}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
            {{- range $scheme, $port := $passwordPorts }}
            - {name: password-{{ $scheme }}, containerPort: {{ $port }}}
            {{- end }}
          # A pod may wait for the others, or load a large database, for as long as it takes. A restart would begin that again.
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 1, failureThreshold: 2147483647}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 15, failureThreshold: 30}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 10, failureThreshold: 5}
          lifecycle:
            preStop: {sleep: {seconds: {{ .Values.drainSeconds }}}}
          volumeMounts:
            {{- include "etcd.dataMounts" . | nindent 12 }}
            {{- range $isManaged | ternary list (list "server" "peer" "root") }}
            - {name: {{ . }}, mountPath: /etc/etcd/{{ . }}, readOnly: true}
            {{- end }}
      volumes:
        {{- include "etcd.dataVolumes" . | nindent 8 }}
        {{- range $isManaged | ternary list (list "server" "peer" "root") }}
        - {name: {{ . }}, secret: {secretName: {{ $name }}-{{ . }}, defaultMode: 288}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      # Kubernetes adds these two, and Argo CD would report them as a difference.
      apiVersion: v1
      kind: PersistentVolumeClaim
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.storage.size | toYaml }}}}
        {{- if not (kindIs "invalid" .Values.storage.className) }}
        storageClassName: {{ .Values.storage.className | trimSuffix "-" | quote }}
        {{- end }}
{{- if gt $replicas 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "etcd.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ $name }}}
{{- end }}
