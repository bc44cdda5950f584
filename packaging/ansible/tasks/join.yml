- ansible.builtin.import_tasks: install.yml

- ansible.builtin.import_tasks: prepare.yml

# If the cluster has a member of this name that is down, the join replaces it. If that member is running, there is no invitation.
# no_log also hides errors, so the task after each secret one shows its standard error, which never has the token.
- name: Invite the machine
  ansible.builtin.command: "{{ etcd_ctl }} member invite {{ inventory_hostname | quote }} --ttl 5m"
  delegate_to: "{{ etcd_inviter }}"
  register: etcd_invitation
  until: etcd_invitation.rc == 0
  retries: 5
  delay: 3
  ignore_errors: true
  no_log: true

- name: Check the invitation
  ansible.builtin.fail:
    msg: "{{ etcd_invitation.stderr }}"
  when: etcd_invitation.rc != 0

- name: Join the cluster
  ansible.builtin.command:
    argv: "{{ etcd_with_login + ['join', '--if-needed', '--token-file', '-'] + etcd_member_flags }}"
    stdin: "{{ (etcd_invitation.stdout | from_json).token }}"
  register: etcd_setup
  changed_when: etcd_setup.rc in [0, 3] and (etcd_setup.stdout | from_json).changed
  failed_when: etcd_setup.rc not in [0, 3]
  until: etcd_setup.rc in [0, 3]
  retries: 3
  delay: 3
  ignore_errors: true
  no_log: true

- name: Withdraw the invitation if the join has failed
  ansible.builtin.command: "{{ etcd_ctl }} invitation withdraw {{ inventory_hostname | quote }}"
  delegate_to: "{{ etcd_inviter }}"
  when: etcd_setup.rc not in [0, 3]
  ignore_errors: true

- ansible.builtin.import_tasks: start.yml
