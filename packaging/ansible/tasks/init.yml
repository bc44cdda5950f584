- ansible.builtin.import_tasks: install.yml

- ansible.builtin.import_tasks: prepare.yml

# The command asks the service that the package has just started, which can be too slow on a busy machine.
- name: Set up the first member
  ansible.builtin.command:
    argv: "{{ etcd_with_login + ['init'] + source + etcd_member_flags + etcd_init_flags | default([]) }}"
  vars:
    source: "{{ ['--from', etcd_restore_from] if etcd_restore_from is defined else ['--if-needed'] }}"
  register: etcd_setup
  changed_when: etcd_setup.rc in [0, 3] and (etcd_setup.stdout | from_json).changed
  failed_when: etcd_setup.rc not in [0, 3]
  until: etcd_setup.rc in [0, 3]
  retries: 3
  delay: 3

- ansible.builtin.import_tasks: start.yml
