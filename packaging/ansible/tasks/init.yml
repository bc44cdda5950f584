- ansible.builtin.import_tasks: install.yml

- name: Set up the first member
  ansible.builtin.command:
    argv: "{{ ['etcd', 'init'] + etcd_member_flags + etcd_init_flags | default([]) }}"
  register: etcd_setup
  changed_when: etcd_setup.rc == 0 and (etcd_setup.stdout | from_json).changed

- ansible.builtin.import_tasks: start.yml
