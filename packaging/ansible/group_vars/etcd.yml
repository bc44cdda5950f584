# What the tasks share. Your own variables belong in the inventory; docs/deploy/ansible.md lists them.

# Without pipelining, Ansible writes the arguments of a task, and so a token, to a temporary file on the machine.
ansible_pipelining: true

etcd_package_copy: /var/cache/etcd-package{{ etcd_package | splitext | last }}
etcd_key_in_memory: /run/etcd-encryption.key
etcd_tpm_flags: "{{ ['--seal-keys', '--tpm', '--encryption-key', 'file:' + etcd_key_in_memory] if etcd_tpm_key is defined else [] }}"
# With a TPM, the bucket's login reaches the command as variables from a file in memory, and the command binds it.
etcd_login_in_memory: /run/etcd-login
etcd_login_names: >-
  ^(AWS_ACCESS_KEY_ID|AWS_SECRET_ACCESS_KEY|AZURE_STORAGE_(CONNECTION_STRING|KEY|SAS_TOKEN)|AZURE_(TENANT|CLIENT|FEDERATED)_.*)$
etcd_login: >-
  {{ etcd_settings | default({}) | dict2items | selectattr('key', 'match', etcd_login_names) | list if etcd_tpm_key is defined else [] }}
etcd_with_login: "{{ ['sh', '-ac', '. ' + etcd_login_in_memory + ' && exec etcd \"$@\"', 'etcd'] if etcd_login else ['etcd'] }}"
etcd_member_flags: >-
  {{ ['-w', 'json', '--name', inventory_hostname, '--address', etcd_address] + etcd_tpm_flags + etcd_flags | default([]) }}
etcd_ctl: sh -c '. /etc/etcd/etcdctl.env && exec etcdctl -w json "$@"' etcdctl
etcd_retries: "{{ etcd_attempts | default(30) }}"
etcd_may_found: "{{ etcd_new_cluster | default(false) | bool or etcd_restore_from is defined }}"
