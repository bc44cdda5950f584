- name: Compare the package with what is installed and running
  ansible.builtin.command:
    cmd: sh -s {{ etcd_package_copy }}
    stdin: "{{ lookup('ansible.builtin.file', 'pending.sh') }}"
  register: etcd_pending
  changed_when: false
