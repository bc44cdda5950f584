- name: Check that the member can start
  ansible.builtin.fail:
    msg: "{{ etcd_setup.stderr }}"
  when: etcd_setup.rc != 0 or not (etcd_setup.stdout | from_json).ready

- name: Start the member
  ansible.builtin.systemd:
    name: etcd
    enabled: true
    state: started
    no_block: true

- ansible.builtin.import_tasks: wait.yml
