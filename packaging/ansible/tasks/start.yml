- name: Delete the secrets from memory
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: ["{{ etcd_key_in_memory }}", "{{ etcd_login_in_memory }}"]
  when: etcd_tpm_key is defined

# Exit code 3 means set up, but not ready. A member that has run before goes on, and the last play fails if it is still not ready.
- name: Stop if a new member cannot start
  when: etcd_stage.stdout != 'running' and (etcd_setup.rc != 0 or not (etcd_setup.stdout | from_json).ready | default(false))
  block:
    - name: Keep a reboot from starting it
      ansible.builtin.systemd:
        name: etcd
        enabled: false
      when: etcd_setup.rc in [0, 3]

    - name: Say why
      ansible.builtin.fail:
        msg: "{{ etcd_setup.stderr }}"

- name: Start the member
  ansible.builtin.systemd:
    name: etcd
    enabled: true
    state: started
    no_block: true

- ansible.builtin.import_tasks: wait.yml
