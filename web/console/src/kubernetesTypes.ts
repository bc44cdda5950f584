/**
 * Field numbers of common Kubernetes objects: `NUMBER name TYPE`. Without a type a field is a string or an integer; `[]` is a list, `{}` a map.
 * Types in lower case are read by kubernetes.ts. Fields that are not listed are shown by their numbers.
 */
const parts: Record<string, string> = {
  Object: '1 metadata Meta',
  Meta: `1 name, 2 generateName, 3 namespace, 4 selfLink, 5 uid, 6 resourceVersion, 7 generation, 8 creationTimestamp time, 9 deletionTimestamp time,
    10 deletionGracePeriodSeconds, 11 labels {}, 12 annotations {}, 13 ownerReferences []Owner, 14 finalizers [], 17 managedFields []Managed`,
  Owner: '1 kind, 3 name, 4 uid, 5 apiVersion, 6 controller bool, 7 blockOwnerDeletion bool',
  Managed: '1 manager, 2 operation, 3 apiVersion, 4 time time, 6 fieldsType, 7 fieldsV1 wrapped, 8 subresource',
  Selector: '1 matchLabels {}, 2 matchExpressions []Requirement',
  Requirement: '1 key, 2 operator, 3 values []',
  Named: '1 name',
  LeaseSpec: '1 holderIdentity, 2 leaseDurationSeconds, 3 acquireTime time, 4 renewTime time, 5 leaseTransitions',
  NamespaceSpec: '1 finalizers []',
  NamespaceStatus: '1 phase',
  Template: '1 metadata Meta, 2 spec PodSpec',
  PodSpec: `1 volumes []Named, 2 containers []Container, 3 restartPolicy, 4 terminationGracePeriodSeconds, 6 dnsPolicy, 7 nodeSelector {}, 8 serviceAccountName,
    9 serviceAccount, 10 nodeName, 11 hostNetwork bool, 12 hostPID bool, 13 hostIPC bool, 15 imagePullSecrets []Named, 16 hostname, 19 schedulerName,
    20 initContainers []Container, 22 tolerations []Toleration, 25 priority, 30 enableServiceLinks bool, 31 preemptionPolicy`,
  Toleration: '1 key, 2 operator, 3 value, 4 effect, 5 tolerationSeconds',
  Container: `1 name, 2 image, 3 command [], 4 args [], 5 workingDir, 6 ports []ContainerPort, 7 env []Variable, 8 resources Resources, 9 volumeMounts []Mount,
    13 terminationMessagePath, 14 imagePullPolicy, 16 stdin bool, 17 stdinOnce bool, 18 tty bool, 20 terminationMessagePolicy`,
  ContainerPort: '1 name, 2 hostPort, 3 containerPort, 4 protocol',
  Variable: '1 name, 2 value',
  Resources: '1 limits {}wrapped, 2 requests {}wrapped',
  Mount: '1 name, 2 readOnly bool, 3 mountPath, 4 subPath',
  PodStatus: '1 phase, 2 conditions []Condition, 3 message, 4 reason, 5 hostIP, 6 podIP, 7 startTime time, 9 qosClass',
  Condition: '1 type, 2 status, 4 lastTransitionTime time, 5 reason, 6 message',
  ServiceSpec: `1 ports []ServicePort, 2 selector {}, 3 clusterIP, 4 type, 7 sessionAffinity, 12 healthCheckNodePort, 13 publishNotReadyAddresses bool,
    17 ipFamilyPolicy, 18 clusterIPs [], 19 ipFamilies [], 22 internalTrafficPolicy`,
  ServicePort: '1 name, 2 protocol, 3 port, 4 targetPort intOrString, 5 nodePort',
  DeploymentSpec: '1 replicas, 2 selector Selector, 3 template Template, 4 strategy Strategy, 5 minReadySeconds, 6 revisionHistoryLimit, 7 paused bool, 9 progressDeadlineSeconds',
  Strategy: '1 type, 2 rollingUpdate RollingUpdate',
  RollingUpdate: '1 maxUnavailable intOrString, 2 maxSurge intOrString',
  DeploymentStatus: '1 observedGeneration, 2 replicas, 3 updatedReplicas, 4 availableReplicas, 5 unavailableReplicas, 7 readyReplicas',
  Rule: '1 verbs [], 2 apiGroups [], 3 resources [], 4 resourceNames [], 5 nonResourceURLs []',
  Subject: '1 kind, 2 apiGroup, 3 name, 4 namespace',
  RoleRef: '1 apiGroup, 2 kind, 3 name',
};

/** By API version and kind; each has its metadata, too. */
const kinds: Record<string, string> = {
  'v1 ConfigMap': '2 data {}, 3 binaryData {}base64, 4 immutable bool',
  'v1 Secret': '2 data {}base64, 3 type, 5 immutable bool',
  'v1 Namespace': '2 spec NamespaceSpec, 3 status NamespaceStatus',
  'v1 Pod': '2 spec PodSpec, 3 status PodStatus',
  'v1 Service': '2 spec ServiceSpec',
  'apps/v1 Deployment': '2 spec DeploymentSpec, 3 status DeploymentStatus',
  'coordination.k8s.io/v1 Lease': '2 spec LeaseSpec',
  'rbac.authorization.k8s.io/v1 Role': '2 rules []Rule',
  'rbac.authorization.k8s.io/v1 ClusterRole': '2 rules []Rule',
  'rbac.authorization.k8s.io/v1 RoleBinding': '2 subjects []Subject, 3 roleRef RoleRef',
  'rbac.authorization.k8s.io/v1 ClusterRoleBinding': '2 subjects []Subject, 3 roleRef RoleRef',
};

export type Type = Map<number, { name: string; type: string }>;

const parse = (text: string): Type => new Map(text.split(/,\s+/).map((field) => field.split(' ')).map(([number, name, type = '']) => [Number(number), { name, type }]));

export const types = new Map<string, Type>([
  ...Object.entries(parts).map(([name, text]) => [name, parse(text)] as const),
  ...Object.entries(kinds).map(([name, text]) => [name, parse(`${parts.Object}, ${text}`)] as const),
]);
