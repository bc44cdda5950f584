- name: Wait until the cluster can do without this member
  ansible.builtin.command: "{{ etcd_ctl }} member ok-to-stop {{ (etcd_setup.stdout | from_json).memberId }}"
  register: etcd_verdict
  changed_when: false
  until: etcd_verdict.rc == 0
  retries: "{{ etcd_retries }}"
  delay: 2

- ansible.builtin.import_tasks: install.yml

- ansible.builtin.import_tasks: pending.yml

- name: Check that the member would start again
  ansible.builtin.command: etcd check
  changed_when: false
  when: etcd_pending.stdout == 'restart'

- name: Restart the member, unless the package has done so
  ansible.builtin.systemd:
    name: etcd
    state: restarted
    daemon_reload: true
  when: etcd_pending.stdout == 'restart'

- ansible.builtin.import_tasks: wait.yml
